// Latencies come as histogram buckets. Each pair has an upper bound and the number of requests between the previous bound and this one.

/** Merges the buckets of several nodes. */
export function merged(many) {
  const counts = new Map();
  for (const pairs of many) {
    for (const [bound, number] of pairs) {
      counts.set(bound, (counts.get(bound) ?? 0) + number);
    }
  }

  return [...counts].sort((a, b) => a[0] - b[0]);
}

export const total = (pairs) => pairs.reduce((sum, [, number]) => sum + number, 0);

/** The bound that the given share of the requests did not exceed; null if there were none. */
export function quantile(pairs, share) {
  const wanted = total(pairs) * share;
  let seen = 0;
  for (const [bound, number] of pairs) {
    seen += number;
    if (seen >= wanted && number > 0) {
      return bound;
    }
  }

  return null;
}
