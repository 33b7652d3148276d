import { readFileSync, statSync } from 'node:fs';
import { decodeText } from '../../../base/util/decode-text.ts';

const MAX_FILE_BYTES = 4 * 1024 * 1024;

/**
 * Reads a file that a cloud login action wrote for the job. Returns null if it is unreadable, too large, not
 * text, or not a regular file.
 */
export const readCredentialFile = (path: string): string | null => {
  try {
    const stats = statSync(path);
    if (!stats.isFile() || stats.size > MAX_FILE_BYTES) return null;
    const text = decodeText(readFileSync(path));
    return text.ok ? text.value : null;
  } catch {
    return null;
  }
};
