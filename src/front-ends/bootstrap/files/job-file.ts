import { readFileSync, statSync } from 'node:fs';

const MAX_FILE_BYTES = 4 * 1024 * 1024;

/**
 * Reads a file that a cloud login action wrote for the job. Returns null if it is unreadable, too large, or not a
 * regular file.
 */
export const readCredentialFile = (path: string): string | null => {
  try {
    const stats = statSync(path);
    return stats.isFile() && stats.size <= MAX_FILE_BYTES ? readFileSync(path, 'utf8') : null;
  } catch {
    return null;
  }
};
