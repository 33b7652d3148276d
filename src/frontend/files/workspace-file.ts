import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { isAbsolute, join, posix, relative } from 'node:path';
import { encodingOf } from '../../kube/kubeconfig/text.ts';
import { ok, problem, type Result } from '../../util/units.ts';

const LIMIT_KIB = 256;

export type WorkspaceFile =
  | { readonly kind: 'read'; readonly text: string }
  | { readonly kind: 'missing' }
  | { readonly kind: 'refused'; readonly why: string; readonly inside?: readonly string[] };

/** Only for a hint: a folder that cannot be listed has none. */
const yamlNamesIn = (folder: string): readonly string[] => {
  try {
    return readdirSync(folder).filter((name) => /\.ya?ml$/i.test(name));
  } catch {
    return [];
  }
};

/** A file of the checked-out repository. Links are followed, and where they lead must lie inside the workspace too. */
export const readWorkspaceFile = (workspace: string, path: string, limitKib = LIMIT_KIB): WorkspaceFile => {
  const full = join(workspace, path);
  if (!existsSync(full)) return { kind: 'missing' };
  const inside = relative(realpathSync(workspace), realpathSync(full));
  if (inside.startsWith('..') || isAbsolute(inside))
    return { kind: 'refused', why: `\`${path}\` is outside the workspace` };
  const stat = statSync(full);
  if (stat.isDirectory())
    return {
      kind: 'refused',
      why: `\`${path}\` is a directory. Specify one file in it, or a file with the output of \`kustomize build\``,
      inside: yamlNamesIn(full).map((name) => posix.join(path, name)),
    };
  if (!stat.isFile()) return { kind: 'refused', why: `\`${path}\` is not a file` };
  if (stat.size > limitKib * 1024) return { kind: 'refused', why: `\`${path}\` is larger than ${limitKib} KiB` };
  const text = fileText(readFileSync(full));
  return text.ok ? { kind: 'read', text: text.value } : { kind: 'refused', why: `\`${path}\` ${text.problem}` };
};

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
    const where = encoding === 'utf-8' ? ` (line ${lineOfFirstSlip(bytes)} has a character in another encoding)` : '';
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
