// Arranges the nodes' advice (HealthAdvice.cs) for a reader in a hurry: first what would do harm, then one step per line.

// Nodes of all releases send their advice as plain clauses. A clause that matches neither pattern becomes a step, so none gets lost.
const warning = /^(until then|while replicas move|of the others|stop the others|keep )/;
const remark = /^(safe:|any failure stops writes)/;

/** @returns summary, warnings and steps, all as sentences */
export function adviceOf({ sentence, to_do: toDo }) {
  const clauses = toDo.flatMap((item) => item.split(/[;.] /));
  return {
    summary: [sentence, ...clauses.filter((clause) => remark.test(clause))].map(asSentence).join(' '),
    warnings: clauses.filter((clause) => warning.test(clause)).map((clause) => asSentence(clause.replace(/^until then/, 'for now'))),
    steps: clauses.filter((clause) => !warning.test(clause) && !remark.test(clause)).map(asSentence),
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
