import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { isAbsolute, join, posix, relative } from 'node:path';
import { fileText } from './file-text.ts';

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
    return { kind: 'refused', why: `\`${path}\` leads out of the workspace` };
  const stat = statSync(full);
  if (stat.isDirectory())
    return {
      kind: 'refused',
      why: `\`${path}\` is a folder; name one file in it, or what \`kustomize build\` makes of it`,
      inside: yamlNamesIn(full).map((name) => posix.join(path, name)),
    };
  if (!stat.isFile()) return { kind: 'refused', why: `\`${path}\` is not a file` };
  if (stat.size > limitKib * 1024) return { kind: 'refused', why: `\`${path}\` is larger than ${limitKib} KiB` };
  const text = fileText(readFileSync(full));
  return text.ok ? { kind: 'read', text: text.value } : { kind: 'refused', why: `\`${path}\` ${text.problem}` };
};
