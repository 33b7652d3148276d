import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { readWorkspaceFile } from '../../../../src/front-ends/bootstrap/files/workspace-file.ts';
import { listWorkspaceYamlFiles } from '../../../../src/front-ends/bootstrap/files/workspace-folder.ts';

const root = mkdtempSync(join(tmpdir(), 'workspace-files-'));
const workspace = join(root, 'workspace');
for (const folder of [join(workspace, '..data'), join(root, 'outside')]) {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'x.yaml'), 'a: 1');
}
symlinkSync(join(root, 'outside'), join(workspace, 'link'), 'junction');

afterAll(() => rmSync(root, { recursive: true, force: true }));

test('reads a file in a folder whose name starts with two dots', () => {
  expect(readWorkspaceFile(workspace, '..data/x.yaml')).toEqual({ kind: 'read', text: 'a: 1' });
});

test('lists a folder whose name starts with two dots', () => {
  expect(listWorkspaceYamlFiles(workspace, '..data')).toEqual(['..data/x.yaml']);
});

test.each(['../outside/x.yaml', '..data/../../outside/x.yaml', 'link/x.yaml', '..'])(
  'refuses to read `%s`, which is outside the workspace',
  (path) => {
    expect(readWorkspaceFile(workspace, path)).toEqual({
      kind: 'refused',
      why: `\`${path}\` is outside the workspace`,
    });
  },
);

test.each(['..', '../outside', 'link'])('refuses to list `%s`, which is outside the workspace', (folder) => {
  expect(listWorkspaceYamlFiles(workspace, folder)).toBeNull();
});
