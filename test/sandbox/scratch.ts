import { accessSync, constants, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const MEMORY = '/dev/shm';

const isWritable = (folder: string): boolean => {
  try {
    accessSync(folder, constants.W_OK);
    return true;
  } catch {
    return false;
  }
};

/** In memory where the system has a folder for that: a release rewrites its report dozens of times, and a disk takes its time. */
export const scratchFolder = (prefix: string): string =>
  mkdtempSync(join(isWritable(MEMORY) ? MEMORY : tmpdir(), prefix));
