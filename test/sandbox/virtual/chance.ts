import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import { randomStream } from '../random.ts';

export interface Chance {
  /** The same numbers from here on as after any other start with this seed. */
  restart(seed: number): void;
}

/** One seed for everything that is random in this process: tokens, uids, names, jitter. For good. */
export const installChance = (seed: number): Chance => {
  const state = { next: randomStream(seed) };
  const random = (): number => state.next();
  const bytes = (size: number): Buffer => Buffer.from(Array.from({ length: size }, () => Math.floor(random() * 256)));
  const uuid = (): string => {
    const hex = bytes(16).toString('hex');
    return [hex.slice(0, 8), hex.slice(8, 12), `4${hex.slice(13, 16)}`, `a${hex.slice(17, 20)}`, hex.slice(20)].join(
      '-',
    );
  };
  Math.random = random;
  Object.assign(crypto, { randomBytes: bytes, randomUUID: uuid });
  syncBuiltinESMExports();
  return {
    restart: (next) => {
      state.next = randomStream(next);
    },
  };
};
