// Arranges the nodes' advice (HealthAdvice.cs) for a reader in a hurry: first what would do harm, then one step per line.

/** @returns summary and warnings as sentences, and steps, each with a text and perhaps a command */
export function adviceOf({ sentence, advice, to_do: toDo, to_do_kinds: kinds = [] }) {
  // Nodes up to 1.1 send only whole items, and nodes up to 1.0 name no kinds.
  const items = advice ?? toDo.map((text, index) => ({ kind: kinds[index] ?? 'step', text }));
  const ofKind = (kind) => items.filter((item) => item.kind === kind);
  const sentencesOf = (kind) => ofKind(kind).map(({ text }) => (advice ? text : asSentence(text)));
  return {
    summary: [asSentence(sentence), ...sentencesOf('remark')].join(' '),
    warnings: sentencesOf('warning'),
    steps: ofKind('step'),
  };
}

const asSentence = (text) => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
