import { readFileSync, statSync } from 'node:fs';

const LARGEST_BYTES = 4 * 1024 * 1024;

/** A file that a login action left for the job; null: it cannot be read, or is none that ends. */
export const readJobFile = (path: string): string | null => {
  try {
    const found = statSync(path);
    return found.isFile() && found.size <= LARGEST_BYTES ? readFileSync(path, 'utf8') : null;
  } catch {
    return null;
  }
};
