// @ts-check
// Finds the place where a text stops being JSON. Browsers name that place only for some faults, and each in its own words.

const space = /[ \t\n\r]*/y;
const stringStart = /"(?:[^"\\\p{Cc}]|[\x7f-\x9f]|\\["\\/bfnrt]|\\u[0-9a-fA-F]{4})*/uy;
const scalar = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;

/** @typedef {{ at: number, line: number, column: number, expected: string }} JsonFault */

/**
 * @param {string} text
 * @returns {JsonFault | null} null if the text is JSON
 */
export function findJsonFault(text) {
  let at = 0;

  /** @param {RegExp} pattern */
  const skip = (pattern) => {
    pattern.lastIndex = at;
    const isFound = pattern.test(text);
    at = isFound ? pattern.lastIndex : at;
    return isFound;
  };

  /** @param {string} sign */
  const take = (sign) => {
    skip(space);
    const isNext = text[at] === sign;
    at += Number(isNext);
    return isNext;
  };

  /** @param {string} wanted names what belongs here, if it is no string */
  const skipString = (wanted) => {
    if (!skip(stringStart)) {
      return wanted;
    }

    if (text[at] !== '"') {
      return text[at] === '\\' ? 'an escape such as \\n or \\\\' : 'a closing quote';
    }

    at += 1;
    return null;
  };

  const skipName = () => {
    skip(space);
    return skipString('a name in double quotes') ?? (take(':') ? null : 'a colon');
  };

  /** @type {string[]} the closing brackets that are still to come */
  const open = [];

  /** Skips opening brackets, up to the end of the first value that contains no other. */
  const skipValue = () => {
    while (take('{') || take('[')) {
      const closing = text[at - 1] === '{' ? '}' : ']';
      if (take(closing)) {
        return null;
      }

      open.push(closing);
      const fault = closing === '}' ? skipName() : null;
      if (fault !== null) {
        return fault;
      }
    }

    return skip(scalar) ? null : skipString('a value');
  };

  let expected = skipValue();
  while (expected === null && open.length > 0) {
    const closing = open[open.length - 1];
    if (take(closing)) {
      open.pop();
    } else {
      expected = take(',') ? (closing === '}' ? skipName() : null) ?? skipValue() : `a comma or ${closing}`;
    }
  }

  if (expected === null && skip(space) && at === text.length) {
    return null;
  }

  const lines = text.slice(0, at).split('\n');
  return { at, line: lines.length, column: lines[lines.length - 1].length + 1, expected: expected ?? 'the end of the text' };
}
