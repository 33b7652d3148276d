import { describe, expect, test } from 'vitest';
import { createSeededRandom } from '../analysis/random.ts';

const DRAWS = 100_000;

const computeMeanAndVariance = (draw: () => number): { readonly mean: number; readonly variance: number } => {
  const values = Array.from({ length: DRAWS }, draw);
  const mean = values.reduce((sum, value) => sum + value, 0) / DRAWS;
  return { mean, variance: values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / DRAWS };
};

describe('the seeded random number generator', () => {
  test('draws the same numbers for the same seed, and different ones for another', () => {
    const drawFirstValues = (seed: string): readonly number[] => {
      const random = createSeededRandom(seed);
      return [random.uniform(), random.poisson(3), random.poisson(300), random.normal()];
    };

    expect(drawFirstValues('a')).toEqual(drawFirstValues('a'));
    expect(drawFirstValues('a')).not.toEqual(drawFirstValues('b'));
  });

  test('uniform numbers have mean 1/2 and variance 1/12', () => {
    const { mean, variance } = computeMeanAndVariance(createSeededRandom('uniform').uniform);

    expect(mean).toBeCloseTo(1 / 2, 2);
    expect(variance).toBeCloseTo(1 / 12, 2);
  });

  test('normal numbers have mean 0 and variance 1', () => {
    const { mean, variance } = computeMeanAndVariance(createSeededRandom('normal').normal);

    expect(Math.abs(mean)).toBeLessThan(0.02);
    expect(Math.abs(variance - 1)).toBeLessThan(0.02);
  });

  test.each([0.003, 0.5, 9.9, 10.1, 47.5, 4_750, 50_000])(
    'Poisson numbers with parameter %d have that mean and variance',
    (mean) => {
      const random = createSeededRandom(`poisson ${mean}`);

      const moments = computeMeanAndVariance(() => random.poisson(mean));

      const standardError = Math.sqrt(mean / DRAWS);
      expect(Math.abs(moments.mean - mean)).toBeLessThan(4 * standardError);
      // The fourth central moment of a Poisson count is mean + 3 mean².
      expect(Math.abs(moments.variance - mean)).toBeLessThan(4 * Math.sqrt((mean + 2 * mean ** 2) / DRAWS));
    },
  );

  test.each([3, 12])('Poisson numbers with mean %d follow the Poisson probability mass function', (mean) => {
    const random = createSeededRandom(`shares ${mean}`);
    const counts = new Map<number, number>();
    for (let draw = 0; draw < DRAWS; draw += 1) {
      const count = random.poisson(mean);
      counts.set(count, (counts.get(count) ?? 0) + 1);
    }

    let probability = Math.exp(-mean);
    for (let count = 0; count < 2 * mean; count += 1) {
      const standardError = Math.sqrt(probability / DRAWS);
      expect(Math.abs((counts.get(count) ?? 0) / DRAWS - probability)).toBeLessThan(4.5 * standardError);
      probability *= mean / (count + 1);
    }
  });

  test('a Poisson number with mean 0 is 0', () => {
    expect(createSeededRandom('none').poisson(0)).toBe(0);
  });
});
