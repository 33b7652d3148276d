import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { isAbsolute, join, posix, relative } from 'node:path';

const NOT_OURS = ['.git', 'node_modules', 'vendor'];

/** Links to folders are not followed. */
const below = (workspace: string, folder: string): readonly string[] =>
  readdirSync(join(workspace, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = posix.join(folder, entry.name);
    if (entry.isDirectory()) return NOT_OURS.includes(entry.name) ? [] : below(workspace, path);
    return /\.ya?ml$/i.test(entry.name) ? [path] : [];
  });

/** The YAML files in and below a folder of the workspace; null: the path is no such folder. */
export const yamlFilesIn = (workspace: string, folder: string): readonly string[] | null => {
  const full = join(workspace, folder);
  if (!existsSync(full) || !statSync(full).isDirectory()) return null;
  const inside = relative(realpathSync(workspace), realpathSync(full));
  return inside.startsWith('..') || isAbsolute(inside) ? null : below(workspace, folder).toSorted();
};
