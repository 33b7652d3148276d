import disk from 'node:fs';
import files from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import type { Time } from './time.ts';

type Work = (...given: readonly unknown[]) => unknown;

/** The real one. */
const turn = globalThis.setImmediate;

/** By which the action reads and writes without blocking. */
const USED = {
  access: disk.accessSync,
  appendFile: disk.appendFileSync,
  mkdtemp: disk.mkdtempSync,
  readFile: disk.readFileSync,
  stat: disk.statSync,
  writeFile: disk.writeFileSync,
} as const;

/** Wrapped when this module loads: @actions/core keeps the functions that it finds, and is loaded before they are replaced. */
const current = new Map(Object.keys(USED).map((name) => [name, files[name as keyof typeof USED] as Work]));
for (const name of current.keys())
  Object.assign(files, { [name]: (...given: readonly unknown[]) => current.get(name)?.(...given) });

/** Other threads would read and write in real time: here it is done at once, and known in the next turn of the event loop. */
export const installFiles = ({ busy }: Time): void => {
  const atOnce = (work: Work): Work => {
    return async (...given) => {
      busy.begin();
      try {
        await new Promise<void>((resolve) => void turn(resolve));
        return work(...given);
      } finally {
        busy.end();
      }
    };
  };
  for (const [name, work] of Object.entries(USED)) current.set(name, atOnce(work as Work));
  syncBuiltinESMExports();
};
