import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { ok, problem, type Result } from './units.ts';

/**
 * In Windows PowerShell 5.1, `>` writes UTF-16 and `Set-Content` writes the ANSI code page:
 * https://learn.microsoft.com/powershell/module/microsoft.powershell.core/about/about_character_encoding
 */
const ADVICE = 'Save it as UTF-8, in PowerShell with `-Encoding utf8`';

/**
 * Decodes a user's file as UTF-8, or as UTF-16 if it has that byte-order mark: https://encoding.spec.whatwg.org/#decode
 *
 * The algorithm turns undecodable bytes into U+FFFD. Outside a YAML comment, that rejects the file, because the changed
 * value would reach the cluster. The error is a sentence fragment that does not quote the file.
 */
export const decodeText = (bytes: Uint8Array): Result<string, string> => {
  const text = legacyHookDecode(bytes);
  if (text.includes('\0')) return problem(`is binary, or UTF-16 without a byte-order mark. ${ADVICE}`);
  const index = text.split('\n').findIndex((line) => line.replace(/(?:^|\s)#.*/, '').includes('\uFFFD'));
  // A UTF-8 file may contain that character itself. The text then encodes to the same bytes again.
  if (index < 0 || Buffer.from(bytes).includes(text)) return ok(text);
  return problem(`is not UTF-8 (line ${index + 1} has a character in another encoding). ${ADVICE}`);
};
