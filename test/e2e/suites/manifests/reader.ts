// Runs the action's manifest reader in a separate process.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';

export type ManifestReadResult =
  { readonly ok: true; readonly value: readonly unknown[] } | { readonly ok: false; readonly problem: string };

const SCRIPT = join(import.meta.dirname, '../../../../scripts/read-manifests.ts');

/** If `toolFolder` is set, the kubectl or Helm in that folder converts the manifests that the reader rejects. */
export const readWithActionReader = async (
  texts: readonly string[],
  toolFolder?: string,
): Promise<readonly ManifestReadResult[]> => {
  const args = toolFolder === undefined ? [SCRIPT] : [SCRIPT, toolFolder];
  const running = promisify(execFile)(process.execPath, args, { maxBuffer: 2 ** 28 });
  running.child.stdin?.end(JSON.stringify(texts));
  return JSON.parse((await running).stdout);
};
