import { encodingOf } from '../../kube/kubeconfig/text.ts';
import { ok, problem, type Result } from '../../util/units.ts';

/**
 * A file that people wrote, as text. UTF-16 is what `>` of Windows PowerShell 5.1 writes, and its `Set-Content` the ANSI
 * code page, in which a letter beyond ASCII is no UTF-8:
 * https://learn.microsoft.com/powershell/module/microsoft.powershell.core/about/about_character_encoding
 * Read all the same, such a letter would be released as `�`. The problem is a clause that quotes nothing.
 */
export const fileText = (bytes: Uint8Array): Result<string, string> => {
  const encoding = encodingOf(bytes);
  try {
    // YAML's parser knows no line that ends with a carriage return alone: a comment on the first would hide all others.
    return ok(new TextDecoder(encoding, { fatal: true }).decode(bytes).replace(/\r(?!\n)/g, '\n'));
  } catch {
    const where = encoding === 'utf-8' ? `; line ${lineOfFirstSlip(bytes)} has a letter in another encoding` : '';
    return problem(`is not UTF-8${where}. Save it as UTF-8, in PowerShell with \`-Encoding utf8\``);
  }
};

/** No letter of UTF-8 has the byte of a line break in it. */
const lineOfFirstSlip = (bytes: Uint8Array): number => splitLines(bytes).findIndex((line) => !isUtf8(line)) + 1;

const splitLines = (bytes: Uint8Array): readonly Uint8Array[] => {
  const lines: Uint8Array[] = [];
  let start = 0;
  for (let end = bytes.indexOf(10); end >= 0; end = bytes.indexOf(10, start)) {
    lines.push(bytes.subarray(start, end));
    start = end + 1;
  }
  return [...lines, bytes.subarray(start)];
};

const isUtf8 = (bytes: Uint8Array): boolean => {
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(bytes);
    return true;
  } catch {
    return false;
  }
};
