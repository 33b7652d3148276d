export interface LatencySketch {
  add(ms: number): void;
  /** Returns the quantile in ms, or 0 if no latency was recorded. */
  quantile(q: number): number;
}

/** Creates a constant-size latency sketch. Its buckets are 5% apart, so a quantile is accurate to 5%. */
export const createLatencySketch = (): LatencySketch => {
  const counts = new Map<number, number>();
  let total = 0;
  return {
    add: (ms) => {
      const bucket = Math.ceil(Math.log(Math.max(ms, 0.01)) / Math.log(1.05));
      counts.set(bucket, (counts.get(bucket) ?? 0) + 1);
      total += 1;
    },
    quantile: (q) => {
      let remaining = q * total;
      for (const [bucket, count] of [...counts].sort(([a], [b]) => a - b)) {
        remaining -= count;
        if (remaining <= 0) return Number((1.05 ** bucket).toFixed(2));
      }
      return 0;
    },
  };
};
