import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createLocalTools } from '../../../../src/adapters/system/tools.ts';
import type { Tools } from '../../../../src/base/ports/whole-release.ts';

const createToolsWithFiles = (files: Readonly<Record<string, string>>): Tools & { readonly root: string } => {
  const root = mkdtempSync(join(tmpdir(), 'tools-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text, { mode: 0o755 });
  }
  mkdirSync(join(root, 'temp'));
  const env = { PATH: join(root, 'bin'), HELM_KUBETOKEN: 'other', KUBECONFIG: 'other' };
  return {
    root,
    ...createLocalTools({
      workspace: join(root, 'repo'),
      tempFolder: join(root, 'temp'),
      env,
      exportKubeconfig: () => 'ours\n',
    }),
  };
};

test("runs Helm without a shell and with only the action's kubeconfig, which it then deletes", async () => {
  const script = [
    '#!/bin/sh',
    'read -r first <"$KUBECONFIG"; read -r second <"$KUBECONFIG"',
    'printf "%s\\n" "$first" "$second" "$HELM_KUBETOKEN" "$1"',
  ].join('\n');
  const tools = createToolsWithFiles({ 'bin/helm': script, 'repo/a': '' });
  const result = await tools.run('helm', ['$HOME; *']);
  expect(result).toMatchObject({ stdout: 'ours\nours\n\n$HOME; *\n' });
  expect(readdirSync(join(tools.root, 'temp'))).toEqual([]);
  expect(await tools.run('kustomize', [])).toEqual({ kind: 'not-installed' });
});

test.runIf(process.platform === 'linux')(
  'a secret file has no name on disk, so a killed run cannot leave it behind',
  async () => {
    const tools = createToolsWithFiles({
      'bin/helm': '#!/bin/sh\nread -r text <"$1"; read -r input; echo "$text $input"',
      'repo/a': '',
    });
    await tools.withFolder(async (folder) => {
      const result = await folder.run('helm', [folder.writeSecret('values\n')], { stdin: 'piped\n' });

      expect(result).toMatchObject({ stdout: 'values piped\n' });
      expect(readdirSync(folder.path)).toEqual([]);
    });
  },
);

test('runs Helm in its own process group, so that Ctrl-C in a terminal does not reach it', async () => {
  const tools = createToolsWithFiles({ 'bin/helm': '#!/bin/sh\nkill -s 0 -- -$$', 'repo/a': '' });

  expect(await tools.run('helm', ['version'])).toMatchObject({ code: 0 });
});

test('resolves a manifest path as a file, folder, glob or kustomization inside the workspace', () => {
  const names = [
    'k8s/b.yml',
    'k8s/a.yaml',
    'k8s/notes.md',
    'k8s/more/c.yaml',
    'prod/kustomization.yaml',
    '../outside.yaml',
  ];
  const tools = createToolsWithFiles(Object.fromEntries(names.map((name) => [`repo/${name}`, 'a: 1'])));
  symlinkSync(join(tools.root, 'outside.yaml'), join(tools.root, 'repo/link.yaml'));
  const resolveManifestPath = (path: string): unknown => {
    const result = tools.loadManifests(path);
    return result.kind === 'files' ? result.files.map((file) => file.path) : result.kind;
  };
  expect(['k8s', 'k8s/**/*.yaml', 'k8s/b.yml'].map(resolveManifestPath)).toEqual([
    ['k8s/a.yaml', 'k8s/b.yml'],
    ['k8s/a.yaml', 'k8s/more/c.yaml'],
    ['k8s/b.yml'],
  ]);
  expect(['prod', 'prod/kustomization.yaml'].map(resolveManifestPath)).toEqual(['kustomization', 'kustomization']);
  expect(['none', '../outside.yaml', 'link.yaml'].map(resolveManifestPath)).toEqual(['refused', 'refused', 'refused']);
});
