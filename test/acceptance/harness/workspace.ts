import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';

/** Returns the run options for a workspace that has only this object, as a file. The workspace ends with the test. */
export const createWorkspaceWithObject = (file: string, object: object): { readonly workspace: string } => {
  const workspace = mkdtempSync(join(tmpdir(), 'workspace-'));
  onTestFinished(() => rmSync(workspace, { recursive: true }));
  writeFileSync(join(workspace, file), JSON.stringify(object));
  return { workspace };
};
