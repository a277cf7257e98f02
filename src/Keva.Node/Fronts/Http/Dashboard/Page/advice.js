// Arranges the nodes' advice (HealthAdvice.cs) for a reader in a hurry: first what would do harm, then one step per line.

/** @returns summary, warnings and steps, all as sentences */
export function adviceOf({ sentence, to_do: toDo, to_do_kinds: kinds = [] }) {
  // Nodes up to 1.0.0 name no kinds. Their advice becomes steps, so none gets lost.
  const clausesOf = (kind) => toDo.filter((_, index) => (kinds[index] ?? 'step') === kind).flatMap((item) => item.split(/[;.] /));
  return {
    summary: [sentence, ...clausesOf('remark')].map(asSentence).join(' '),
    warnings: clausesOf('warning').map((clause) => asSentence(clause.replace(/^until then/, 'for now'))),
    steps: clausesOf('step').map(asSentence),
  };
}

// Commands and the names of nodes keep their spelling, and no full stop clings to a command that the reader may copy.
function asSentence(clause) {
  const beginsWithName = /^(keva |\S+ (and|runs?|is leaving)\b|\S+, )/.test(clause);
  const text = beginsWithName ? clause : clause.charAt(0).toUpperCase() + clause.slice(1);
  return splitCommand(text).command === '' ? `${text}.` : text;
}

/** Separates the command with which a step ends. The command is empty if the step has none. */
export function splitCommand(step) {
  const [words, command = ''] = step.split(/(?<=: )(?=keva [^:]*$)/);
  return { words, command };
}
