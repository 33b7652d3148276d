import disk from 'node:fs';
import files from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import type { VirtualTime } from './time.ts';

type FileOperation = (...args: readonly unknown[]) => unknown;

/** Captured before the virtual clock replaces it. */
const realSetImmediate = globalThis.setImmediate;

/** The synchronous equivalents of the `fs/promises` functions that the action uses. */
const SYNC_EQUIVALENTS = {
  access: disk.accessSync,
  appendFile: disk.appendFileSync,
  mkdtemp: disk.mkdtempSync,
  readFile: disk.readFileSync,
  stat: disk.statSync,
  writeFile: disk.writeFileSync,
} as const;

/**
 * The functions are wrapped when this module loads, because @actions/core keeps references to them before they are
 * replaced.
 */
const implementations = new Map(
  Object.keys(SYNC_EQUIVALENTS).map((name) => [name, files[name as keyof typeof SYNC_EQUIVALENTS] as FileOperation]),
);
for (const name of implementations.keys())
  Object.assign(files, { [name]: (...args: readonly unknown[]) => implementations.get(name)?.(...args) });

/**
 * Makes file I/O synchronous, with the result in the next turn of the event loop. Node's thread pool would do it in
 * real time.
 */
export const installSynchronousFileIo = ({ busy }: VirtualTime): void => {
  const wrapAsAsync = (operation: FileOperation): FileOperation => {
    return async (...args) => {
      busy.begin();
      try {
        await new Promise<void>((resolve) => void realSetImmediate(resolve));
        return operation(...args);
      } finally {
        busy.end();
      }
    };
  };
  for (const [name, operation] of Object.entries(SYNC_EQUIVALENTS))
    implementations.set(name, wrapAsAsync(operation as FileOperation));
  syncBuiltinESMExports();
};
