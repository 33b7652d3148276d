/** A random number generator that gives the same sequence for the same seed on every platform. */
export interface SeededRandom {
  /** Returns a uniform number strictly between 0 and 1. */
  uniform(): number;
  normal(): number;
  poisson(mean: number): number;
}

/** Creates a random number generator from any string seed. */
export const createSeededRandom = (seed: string): SeededRandom => {
  const uniform = createUniformGenerator(seed);
  // Normal numbers come from the Box-Muller transform.
  const normal = (): number => Math.sqrt(-2 * Math.log(uniform())) * Math.cos(2 * Math.PI * uniform());
  const poisson = (mean: number): number =>
    mean < MIN_MEAN_FOR_REJECTION_SAMPLING
      ? samplePoissonByInversion(mean, uniform)
      : samplePoissonByRejection(mean, uniform);
  return { uniform, normal, poisson };
};

/** Creates Chris Doty-Humphrey's sfc32 generator, seeded with a hash of the seed string. */
const createUniformGenerator = (seed: string): (() => number) => {
  const next = createSeedHasher(seed);
  let [a, b, c, counter] = [next(), next(), next(), 1];
  const draw = (): number => {
    const sum = (((a + b) | 0) + counter) | 0;
    counter = (counter + 1) | 0;
    a = b ^ (b >>> 9);
    b = (c + (c << 3)) | 0;
    c = (((c << 21) | (c >>> 11)) + sum) | 0;
    return (sum >>> 0) + 0.5;
  };
  for (let turn = 0; turn < 15; turn += 1) draw();
  return () => draw() / 2 ** 32;
};

/** Creates the xmur3 hash of a string, which returns 32 bits per call. */
const createSeedHasher = (text: string): (() => number) => {
  let hash = 1779033703 ^ text.length;
  for (const character of text) {
    hash = Math.imul(hash ^ (character.codePointAt(0) ?? 0), 3432918353);
    hash = (hash << 13) | (hash >>> 19);
  }
  return () => {
    hash = Math.imul(hash ^ (hash >>> 16), 2246822507);
    hash = Math.imul(hash ^ (hash >>> 13), 3266489909);
    hash ^= hash >>> 16;
    return hash | 0;
  };
};

const MIN_MEAN_FOR_REJECTION_SAMPLING = 10;

/** Draws a Poisson number by inverting the CDF. The loop runs once per counted event, so it suits only small means. */
const samplePoissonByInversion = (mean: number, uniform: () => number): number => {
  if (mean <= 0) return 0;
  let probability = Math.exp(-mean);
  let remainder = uniform() - probability;
  let count = 0;
  while (remainder > 0 && count < 1000) {
    count += 1;
    probability *= mean / count;
    remainder -= probability;
  }
  return count;
};

/**
 * Draws a Poisson number with the PTRS algorithm: Hörmann, "The transformed rejection method for generating Poisson
 * random variables", 1993.
 */
const samplePoissonByRejection = (mean: number, uniform: () => number): number => {
  const spread = 0.931 + 2.53 * Math.sqrt(mean);
  const tail = -0.059 + 0.02483 * spread;
  const inverse = 1.1239 + 1.1328 / (spread - 3.4);
  const quick = 0.9277 - 3.6224 / (spread - 2);
  for (;;) {
    const u = uniform() - 0.5;
    const v = uniform();
    const us = 0.5 - Math.abs(u);
    const count = Math.floor(((2 * tail) / us + spread) * u + mean + 0.43);
    if (us >= 0.07 && v <= quick) return count;
    if (count < 0 || (us < 0.013 && v > us)) continue;
    const height = Math.log((v * inverse) / (tail / (us * us) + spread));
    if (height <= count * Math.log(mean) - mean - computeLogFactorial(count)) return count;
  }
};

const LOG_FACTORIAL_TABLE_SIZE = 1024;

const LOG_FACTORIALS = ((): Float64Array => {
  const logs = new Float64Array(LOG_FACTORIAL_TABLE_SIZE);
  for (let count = 1, log = 0; count < LOG_FACTORIAL_TABLE_SIZE; count += 1) {
    log += Math.log(count);
    logs[count] = log;
  }
  return logs;
})();

/** Returns ln(count!) from the table, and beyond it from Stirling's series, whose error there is below 1e-12. */
const computeLogFactorial = (count: number): number => {
  if (count < LOG_FACTORIAL_TABLE_SIZE) return LOG_FACTORIALS[count] ?? 0;
  return (
    (count + 0.5) * Math.log(count) - count + 0.5 * Math.log(2 * Math.PI) + 1 / (12 * count) - 1 / (360 * count ** 3)
  );
};
