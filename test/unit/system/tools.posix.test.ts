import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { Tools } from '../../../src/ports/application.ts';
import { createLocalTools } from '../../../src/system/tools.ts';

const toolsWith = (files: Readonly<Record<string, string>>): Tools & { readonly root: string } => {
  const root = mkdtempSync(join(tmpdir(), 'tools-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text, { mode: 0o755 });
  }
  mkdirSync(join(root, 'temp'));
  const environment = { PATH: join(root, 'bin'), HELM_KUBETOKEN: 'other', KUBECONFIG: 'other' };
  return {
    root,
    ...createLocalTools({
      workspace: join(root, 'repo'),
      temporary: join(root, 'temp'),
      environment,
      kubeconfig: () => 'ours\n',
    }),
  };
};

test("Helm gets its arguments without a shell, and only the action's kubeconfig, which is removed afterwards", async () => {
  const script = [
    '#!/bin/sh',
    'read -r first <"$KUBECONFIG"; read -r second <"$KUBECONFIG"',
    'printf "%s\\n" "$first" "$second" "$HELM_KUBETOKEN" "$1"',
  ].join('\n');
  const tools = toolsWith({ 'bin/helm': script, 'repo/a': '' });
  const result = await tools.run('helm', ['$HOME; *']);
  expect(result).toMatchObject({ stdout: 'ours\nours\n\n$HOME; *\n' });
  expect(readdirSync(join(tools.root, 'temp'))).toEqual([]);
  expect(await tools.run('kustomize', [])).toEqual({ kind: 'not-installed' });
});

test.runIf(process.platform === 'linux')('a secret file has no name on disk, so a kill cannot leave it', async () => {
  const tools = toolsWith({
    'bin/helm': '#!/bin/sh\nread -r text <"$1"; read -r input; echo "$text $input"',
    'repo/a': '',
  });
  await tools.withFolder(async (folder) => {
    const result = await folder.run('helm', [folder.writeSecret('values\n')], { stdin: 'piped\n' });

    expect(result).toMatchObject({ stdout: 'values piped\n' });
    expect(readdirSync(folder.path)).toEqual([]);
  });
});

test('Helm has a process group of its own, so that Ctrl-C at a terminal does not reach it', async () => {
  const tools = toolsWith({ 'bin/helm': '#!/bin/sh\nkill -s 0 -- -$$', 'repo/a': '' });

  expect(await tools.run('helm', ['version'])).toMatchObject({ code: 0 });
});

test('a path is a file, a folder without its subfolders, a glob or a kustomization, inside the workspace', () => {
  const names = [
    'k8s/b.yml',
    'k8s/a.yaml',
    'k8s/notes.md',
    'k8s/more/c.yaml',
    'prod/kustomization.yaml',
    '../outside.yaml',
  ];
  const tools = toolsWith(Object.fromEntries(names.map((name) => [`repo/${name}`, 'a: 1'])));
  symlinkSync(join(tools.root, 'outside.yaml'), join(tools.root, 'repo/link.yaml'));
  const read = (path: string): unknown => {
    const found = tools.manifests(path);
    return found.kind === 'files' ? found.files.map((file) => file.path) : found.kind;
  };
  expect(['k8s', 'k8s/**/*.yaml', 'k8s/b.yml'].map(read)).toEqual([
    ['k8s/a.yaml', 'k8s/b.yml'],
    ['k8s/a.yaml', 'k8s/more/c.yaml'],
    ['k8s/b.yml'],
  ]);
  expect(['prod', 'prod/kustomization.yaml'].map(read)).toEqual(['kustomization', 'kustomization']);
  expect(['none', '../outside.yaml', 'link.yaml'].map(read)).toEqual(['refused', 'refused', 'refused']);
});
