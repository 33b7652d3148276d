// Tests that no ConfigMap gets a pod template's literal values, and that a later run finds them all the same. All
// secrets in this file are made up.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { buildDeploymentManifest, buildRoutedService } from '../../sandbox/manifests.ts';
import { createScratchFolder } from '../../sandbox/scratch.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import type { StepInputs } from '../harness/shop.ts';
import { onFirstWriteInStage } from '../harness/stages.ts';
import { inTeam, type Team } from '../harness/team.ts';

const [OLD_PASSWORD, NEW_PASSWORD] = ['Zq7-made-up-old', 'Zq7-made-up-new'];

const withPassword = (password: string) => ({
  container: { env: [{ name: 'DATABASE', value: password }], args: [`--login=${password}`] },
});

const TEAM = {
  tool: 'apply',
  installed: buildRoutedService('checkout', '1', withPassword(OLD_PASSWORD)),
  inputs: { deployment: 'checkout' },
} as const;

const readConfigMapText = (configMap: KubeObject): string => {
  const pieces = Object.values((configMap['binaryData'] ?? {}) as Record<string, string>);
  return [JSON.stringify(configMap), ...pieces.map((piece) => gunzipSync(Buffer.from(piece, 'base64')))].join();
};

/** Runs a test body, and then asserts that no ConfigMap ever had a password. */
const withoutLeak = (body: (team: Team) => Promise<void>) =>
  inTeam(TEAM, async (team) => {
    const texts: string[] = [];
    team.cluster.context.store.listeners.add(({ object }) => {
      if (object.kind === 'ConfigMap') texts.push(readConfigMapText(object));
    });
    await body(team);

    expect(texts.filter((text) => text.includes('env-digest'))).not.toEqual([]);
    expect(texts.filter((text) => text.includes('made-up'))).toEqual([]);
  });

const expectStableHas = (team: Team, password: string): void =>
  expect(team.object('Deployment', 'checkout').spec).toMatchObject({
    template: { spec: { containers: [withPassword(password).container] } },
  });

/** Returns the inputs and the workspace of a release with `manifest`, or of the rollback of one. */
const prepareStep = async (team: Team, command: string): Promise<readonly [StepInputs, { workspace: string }]> => {
  const workspace = createScratchFolder('canary-saved-values-');
  onTestFinished(() => rmSync(workspace, { recursive: true }));
  const manifest = buildDeploymentManifest('checkout', '2', withPassword(NEW_PASSWORD));
  writeFileSync(join(workspace, 'checkout.json'), JSON.stringify(manifest));
  if (command === 'run') return [{ manifest: 'checkout.json' }, { workspace }];
  await team.release({ manifest: 'checkout.json' }, { workspace });
  return [{ command }, { workspace }];
};

describe.each([
  ['run', NEW_PASSWORD],
  ['rollback', OLD_PASSWORD],
])('`%s` of a pod template', (command, password) => {
  test('is resumed by a job without the manifest', () =>
    withoutLeak(async (team) => {
      const [inputs, run] = await prepareStep(team, command);
      expectStatus(await team.release({ ...inputs, weights: '20, 50', until: '20' }, run), 'paused', 'paused', 0);

      expectStatus(await team.release({ command: 'resume' }), 'promoted', 'completed', 0);
      expectStableHas(team, password);
    }));

  test.each(['preparing/canary-service', 'promoting/update-stable'])('is re-run after a crash in %s', (stage) =>
    withoutLeak(async (team) => {
      const [inputs, run] = await prepareStep(team, command);
      const die = new AbortController();
      onFirstWriteInStage(team, stage, true, () => die.abort());
      expect((await team.release(inputs, { ...run, die: die.signal })).signal).toBe('SIGKILL');

      expectStatus(await team.release(inputs, run), 'promoted', 'completed', 0);
      expectStableHas(team, password);
    }),
  );
});

test('a rollback record in ConfigMaps has no `env` value, and the rollback still restores it', () =>
  withoutLeak(async (team) => {
    team.cluster.faults.push({
      matches: ({ resource }) => resource === 'secrets',
      answer: { kind: 'status', code: 403, reason: 'Forbidden', message: 'forbidden' },
    });
    const release = await team.deploy(buildRoutedService('checkout', '2', withPassword(NEW_PASSWORD)));
    expectStatus(release, 'promoted', 'completed', 0);

    expectStatus(await team.release({ command: 'rollback' }), 'promoted', 'completed', 0);
    expectStableHas(team, OLD_PASSWORD);
  }));
