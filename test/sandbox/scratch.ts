import { accessSync, constants, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const SHARED_MEMORY_FOLDER = '/dev/shm';

const isFolderWritable = (folder: string): boolean => {
  try {
    accessSync(folder, constants.W_OK);
    return true;
  } catch {
    return false;
  }
};

/**
 * Creates a temporary folder, in memory if possible. A release rewrites its report dozens of times, which is slow on a
 * disk.
 */
export const createScratchFolder = (prefix: string): string =>
  mkdtempSync(join(isFolderWritable(SHARED_MEMORY_FOLDER) ? SHARED_MEMORY_FOLDER : tmpdir(), prefix));
