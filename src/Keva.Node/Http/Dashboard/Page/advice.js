// Arranges the nodes' advice (HealthAdvice.cs) for a reader in a hurry: first what would do harm, then one step per line.

/** @returns summary and warnings as sentences, and steps, each with a text and perhaps a command */
export function adviceOf({ sentence, advice }) {
  const ofKind = (kind) => advice.filter((item) => item.kind === kind);
  const sentencesOf = (kind) => ofKind(kind).map(({ text }) => text);
  return {
    summary: [asSentence(sentence), ...sentencesOf('remark')].join(' '),
    warnings: sentencesOf('warning'),
    steps: ofKind('step'),
  };
}

const asSentence = (text) => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
