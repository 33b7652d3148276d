import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { findManifestFiles } from '../../../../src/adapters/system/manifest-files.ts';

const createWorkspace = (files: Readonly<Record<string, string | Uint8Array>>) => {
  const workspace = mkdtempSync(join(tmpdir(), 'manifest-files-'));
  onTestFinished(() => rmSync(workspace, { recursive: true }));
  mkdirSync(join(workspace, 'k8s'));
  for (const [name, content] of Object.entries(files)) writeFileSync(join(workspace, 'k8s', name), content);
  return {
    link: (name: string, target: string) => symlinkSync(target, join(workspace, 'k8s', name)),
    find: (path: string) => findManifestFiles({ workspace, tempFolder: null }, path),
  };
};

test.each(['k8s', 'k8s/*.yaml', 'k8s/**/*.yaml'])(
  'rejects the manifest path %s if it contains a broken symlink',
  (path) => {
    const { link, find } = createWorkspace({ 'a.yaml': 'a: 1' });
    link('b.yaml', 'missing.yaml');

    expect(find(path)).toEqual({
      kind: 'refused',
      why: expect.stringContaining('k8s/b.yaml is a broken symbolic link'),
    });
  },
);

test('rejects a .yaml symlink that points to a folder', () => {
  const { link, find } = createWorkspace({ 'a.yaml': 'a: 1' });
  link('b.yaml', '.');

  expect(find('k8s')).toEqual({ kind: 'refused', why: expect.stringContaining('k8s/b.yaml is not a regular file') });
});

test('follows a symlink to a manifest, and ignores a broken symlink that is not a manifest', () => {
  const { link, find } = createWorkspace({ 'a.txt': 'a: 1' });
  link('b.yaml', 'a.txt');
  link('notes.md', 'missing.md');

  expect(find('k8s')).toEqual({ kind: 'files', files: [{ path: 'k8s/b.yaml', text: 'a: 1' }] });
});

test('does not read the other files of a folder that has a kustomization', () => {
  const { link, find } = createWorkspace({ 'kustomization.yaml': 'resources: []' });
  link('unused.yaml', 'missing.yaml');

  expect(find('k8s')).toMatchObject({ kind: 'kustomization' });
});

test('counts the YAML aliases of all files towards the size limit', () => {
  const fortyMegabytes = `a: &a ${'x'.repeat(50_000)}\nb: [${Array(800).fill('*a')}]\n`;
  const { find } = createWorkspace({ 'a.yaml': fortyMegabytes, 'b.yaml': fortyMegabytes });

  expect(find('k8s/a.yaml')).toMatchObject({ kind: 'files' });
  expect(find('k8s')).toEqual({ kind: 'refused', why: expect.stringContaining('aliases in k8s/b.yaml') });
});

test('decodes a UTF-16 manifest, and rejects a binary file', () => {
  const { find } = createWorkspace({
    'a.yaml': Buffer.from('\uFEFFa: é', 'utf16le'),
    'b.yaml': Uint8Array.of(31, 139, 8, 0),
  });

  expect(find('k8s/a.yaml')).toMatchObject({ files: [{ text: 'a: é' }] });
  expect(find('k8s/b.yaml')).toMatchObject({ kind: 'refused' });
});

test('rejects a manifest in Latin-1 instead of changing its value, and names the file and line', () => {
  const { find } = createWorkspace({ 'a.yaml': Buffer.from('a: 1\nb: Café', 'latin1') });

  expect(find('k8s')).toEqual({ kind: 'refused', why: expect.stringMatching(/k8s\/a\.yaml .*line 2/) });
});

test('reads a manifest that has Latin-1 only in its comments', () => {
  const { find } = createWorkspace({ 'a.yaml': Buffer.from('# Größe\na: 1 # Café\n', 'latin1') });

  expect(find('k8s').kind).toBe('files');
});
