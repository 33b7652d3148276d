import { expect, test } from 'vitest';
import type { Tools } from '../../../../../src/base/ports/whole-release.ts';
import { createSecretMasker } from '../../../../../src/config/secrets/masker.ts';
import { createHelmClient } from '../../../../../src/releases/whole-release/helm/client.ts';
import { parseHelmCommand } from '../../../../../src/releases/whole-release/helm/command.ts';
import { createFakeTools } from '../../../../fakes/whole-release.ts';

/** Every Helm call gives the same output. A secret file's path is its content, so the arguments show what Helm reads. */
const createClient = (flags: string, stdout = '{}', stderr = '') => {
  const command = parseHelmCommand(`upgrade shop ./chart ${flags}`, {});
  if (!command.ok) throw new Error(flags);
  const calls: string[] = [];
  const files: string[] = [];
  const fake = createFakeTools((_, args) => {
    calls.push(args.join(' '));
    return { kind: 'exited', code: stderr ? 1 : 0, stdout, stderr };
  });
  const writeSecret = (content: unknown) => {
    files.push(String(content));
    return String(content);
  };
  const tools: Tools = { ...fake, withFolder: (use) => fake.withFolder((folder) => use({ ...folder, writeSecret })) };
  const reader = { tools, secrets: createSecretMasker(), logToolError: () => undefined };
  return { calls, files, helm: createHelmClient({ ...reader, command: command.value, namespace: 'shop' }) };
};
const printValues = (tag: number, ...files: string[]) =>
  JSON.stringify({ config: { tag }, info: { notes: files.map((file) => btoa(file)).join() } });

test.each([
  ['--wait --version 2', true, '--wait'],
  ['--wait --no-hooks=false', false, '--no-hooks --wait'],
  ['-f a.yaml -f b.yaml', true, '--values={"tag":1}'],
  ['--set-file a=x,b={y,z} --set c=x', true, '--set-file=a=X,b={Y,Z} --set=c=x'],
])('an upgrade with `%s` (hooks: %s) fetches nothing again, and passes `%s`', async (flags, runsHooks, expected) => {
  const { helm, calls } = createClient(flags, printValues(1, 'X', 'Y', 'Z'));
  await helm.readInputs();
  calls.length = 0;
  await helm.upgrade(runsHooks, null);
  expect(calls).toEqual([`upgrade shop /folder/chart.tgz --namespace=shop ${expected}`]);
});

test('other values or another `--set-file` content make another release', async () => {
  const digests = new Set<unknown>();
  for (const output of [printValues(1, 'X'), printValues(1, 'X'), printValues(2, 'X'), printValues(1, 'Y')]) {
    const inputs = await createClient('-f a.yaml --set-file a=x', output).helm.readInputs();
    digests.add(inputs.ok && inputs.value.digest);
  }
  expect(digests.size).toBe(3);
});

test.each([
  ['v3.19.0', 'objects', 'node'],
  ['v4.2.0', 'objects\n---\nhook', 'canary-rollout-rendered'],
])("Helm %s gets the saved manifests instead of the user's post-renderer", async (version, manifest, renderer) => {
  const { helm, calls, files } = createClient('--post-renderer ./mine', version);
  await helm.upgrade(true, { manifest: 'objects', hookManifests: ['hook'] });
  expect([files, calls.at(-1)?.match(/(?<=--post-renderer=)\S+/g)]).toEqual([[manifest], [renderer]]);
});

test.each([
  [true, ''],
  [false, ' --no-hooks'],
])('a rollback keeps the whole history (hooks: %s)', async (runsHooks, suffix) => {
  const { helm, calls } = createClient('--history-max 2 --atomic --force-conflicts --timeout 9m');
  await helm.rollback(4, runsHooks);
  expect(calls).toEqual([`rollback shop 4 --namespace=shop --history-max=0 --force-conflicts --timeout=9m${suffix}`]);
});

test.each([
  ['release: not found', ['history']],
  ['context not found', []],
  ['no match: ensure CRDs are installed first', ['install']],
])('the error "%s" is tolerated only by %j', async (error, expected) => {
  const { helm } = createClient('', '', `Error: ${error}`);
  const results = {
    history: await helm.readHistory(),
    revision: await helm.readRevision(1),
    install: await helm.render(true),
    render: await helm.render(false),
    upgrade: await helm.upgrade(true, null),
    rollback: await helm.rollback(1, true),
    verify: await createClient('--verify', '', error).helm.readInputs(),
  };
  expect(Object.entries(results).flatMap(([name, { ok }]) => (ok ? [name] : []))).toEqual(expected);
});
