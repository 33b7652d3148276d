import { existsSync, mkdirSync, readdirSync, realpathSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, sep } from 'node:path';
import { shortHash } from '../../kube/objects/fencing-tokens.ts';
import { parseSnapshot, type Snapshot } from '../../report/page/snapshot.ts';
import { readWorkspaceFile } from '../runner/workspace-file.ts';

const SNAPSHOT_FILE = /^cluster-[0-9a-f]{10}\.json$/;
const SNAPSHOT_KIB = 16 * 1024;

export const fileOf = ({ cluster, scope }: Snapshot): string => `cluster-${shortHash(`${cluster} ${scope}`)}.json`;

const nearestExisting = (path: string): string => (existsSync(path) ? path : nearestExisting(dirname(path)));

/** Its path, once it is there. Throws; also where a link of the checkout leads out of the workspace. */
export const makeFolder = (workspace: string, folder: string): string => {
  const path = join(workspace, folder);
  const inside = relative(realpathSync(workspace), realpathSync(nearestExisting(path)));
  if (inside.split(sep)[0] === '..' || isAbsolute(inside)) throw new Error('it leads out of the workspace');
  mkdirSync(path, { recursive: true });
  return path;
};

/** Replaces a link instead of following it, and no step beside this one reads half a file. */
export const replaceFile = (folder: string, name: string, text: string): void => {
  const draft = join(folder, `.${shortHash(text)}.tmp`);
  rmSync(draft, { force: true });
  writeFileSync(draft, text, { flag: 'wx' });
  renameSync(draft, join(folder, name));
};

export const readSnapshots = (
  folder: string,
): { readonly snapshots: readonly Snapshot[]; readonly problems: readonly string[] } => {
  const files = readdirSync(folder)
    .filter((name) => SNAPSHOT_FILE.test(name))
    .map((name) => {
      const file = readWorkspaceFile(folder, name, SNAPSHOT_KIB);
      return { name, snapshot: file.kind === 'read' ? parseSnapshot(file.text) : null };
    });
  return {
    snapshots: files.flatMap(({ snapshot }) => snapshot ?? []),
    problems: files
      .filter(({ snapshot }) => snapshot === null)
      .map(({ name }) => `A cluster is missing: ${name} cannot be read. Use one version of the action in all steps.`),
  };
};
