import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import { createRandomStream } from '../random.ts';

export interface SeededRandomness {
  /** Reseeds the generator, so that the same seed always gives the same sequence from here on. */
  restart(seed: number): void;
}

/**
 * Permanently replaces this process's sources of randomness with one seeded generator, for tokens, uids, names and
 * jitter.
 */
export const installSeededRandomness = (seed: number): SeededRandomness => {
  const state = { next: createRandomStream(seed) };
  const random = (): number => state.next();
  const randomBytes = (size: number): Buffer =>
    Buffer.from(Array.from({ length: size }, () => Math.floor(random() * 256)));
  const randomUuid = (): string => {
    const hex = randomBytes(16).toString('hex');
    return [hex.slice(0, 8), hex.slice(8, 12), `4${hex.slice(13, 16)}`, `a${hex.slice(17, 20)}`, hex.slice(20)].join(
      '-',
    );
  };
  Math.random = random;
  Object.assign(crypto, { randomBytes, randomUUID: randomUuid });
  syncBuiltinESMExports();
  return {
    restart: (newSeed) => {
      state.next = createRandomStream(newSeed);
    },
  };
};
