import { existsSync, readdirSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import { isInsideWorkspace } from './workspace-file.ts';

const SKIPPED_FOLDERS = ['.git', 'node_modules', 'vendor'];

/** Lists YAML files recursively. Symlinks to folders are not followed. */
const walkYamlFiles = (workspace: string, folder: string): readonly string[] => {
  const files: string[] = [];
  for (const entry of readdirSync(join(workspace, folder), { withFileTypes: true })) {
    const path = posix.join(folder, entry.name);
    if (entry.isDirectory()) {
      if (!SKIPPED_FOLDERS.includes(entry.name)) files.push(...walkYamlFiles(workspace, path));
    } else if (/\.ya?ml$/i.test(entry.name)) files.push(path);
  }
  return files;
};

/**
 * Lists the YAML files in a workspace folder and its subfolders. Returns null if the path is not a folder inside the
 * workspace.
 */
export const listWorkspaceYamlFiles = (workspace: string, folder: string): readonly string[] | null => {
  const fullPath = join(workspace, folder);
  if (!existsSync(fullPath) || !statSync(fullPath).isDirectory()) return null;
  return isInsideWorkspace(workspace, fullPath) ? walkYamlFiles(workspace, folder).toSorted() : null;
};
