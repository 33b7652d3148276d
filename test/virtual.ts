// Every file of this project in virtual time, from the same start with the same seed.
import { beforeAll } from 'vitest';
import { virtual } from './virtual-world.ts';

beforeAll(async () => {
  await virtual.restart(1);
  const { promise: over, resolve: end } = Promise.withResolvers<void>();
  const passing = virtual.during(() => over);
  return (): Promise<void> => {
    end();
    return passing;
  };
});
