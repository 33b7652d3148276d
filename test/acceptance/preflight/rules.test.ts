import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { runCommandJob } from '../harness/rollout-control.ts';
import {
  expectRejected,
  GOOD_IMAGE,
  inShop,
  type ReleaseRun,
  runActionWithoutCluster,
  type Shop,
  type StepInputs,
} from '../harness/shop.ts';

const decodeEntities = (text: string): string =>
  text.replace(/&#(\d+);/g, (_, digits: string) => String.fromCodePoint(Number(digits))).replaceAll('\u200b', '');
const getFindings = ({
  outputs,
}: ReleaseRun): readonly Readonly<Record<'rule' | 'severity' | 'where' | 'message', string>>[] =>
  JSON.parse(outputs['result'] ?? '').findings;

const listRuleSeverities = (release: ReleaseRun, id: string): readonly string[] =>
  getFindings(release).flatMap(({ rule, severity }) => (rule === id ? severity : []));

/**
 * Asserts that the warning's rule id is in the summary and in `result.findings`, but not in `result.warnings` or
 * `result.reason`.
 */
const expectWarningWithRuleId = (release: ReleaseRun, id: string): void => {
  expect(listRuleSeverities(release, id), release.stdout).toEqual(['warning']);
  expect(decodeEntities(release.summary)).toContain(`[${id}]`);
  const { message = '' } = getFindings(release).find(({ rule }) => rule === id) ?? {};
  expect(release.result.warnings).toContainEqual(expect.stringContaining(message.replace(/\.$/, '')));
  expect(`${message} ${release.result.warnings} ${release.result.reason}`).not.toContain(`[${id}]`);
};

const expectNotMentioned = (release: ReleaseRun, id: string): void => expect(release.everything).not.toContain(id);

const ALLOW_UNUSED_RULE = 'allow-unused';
const MISSPELT_ALLOW_INPUTS = { allow: 'drfit' };
const UNRELEASED_OBJECTS_RULE = 'manifest-unreleased-objects';

/** Releases a manifest that has a Deployment, and a ConfigMap that `manifest` does not release. */
const runManifestRelease = async (shop: Shop, inputs: StepInputs = {}): Promise<ReleaseRun> => {
  const { deployment = 'basket' } = inputs;
  const labels = { app: 'basket' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'basket', image: GOOD_IMAGE }] } };
  const documents = [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: deployment },
      spec: { selector: { matchLabels: labels }, template },
    },
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'flags' }, data: { A: '1' } },
  ];
  const workspace = mkdtempSync(join(tmpdir(), 'canary-rules-'));
  try {
    writeFileSync(join(workspace, 'app.yaml'), documents.map((document) => JSON.stringify(document)).join('\n---\n'));
    return await shop.release({ image: '', deployment, manifest: 'app.yaml', ...inputs }, { workspace });
  } finally {
    rmSync(workspace, { recursive: true, force: true });
  }
};

describe.concurrent('a rule id', () => {
  test(
    "prints an error's rule id in the log, annotation and summary, and `allow` cannot waive the error",
    inShop({}, async (shop) => {
      const release = await shop.release({ route: 'httproute/chekout', allow: 'route-missing' });

      expectRejected(shop, release, 'route-not-found');
      const message = release.result.reason;
      expect(getFindings(release)).toEqual([
        expect.objectContaining({ rule: 'interval-short', severity: 'warning' }),
        { rule: 'route-missing', severity: 'error', where: 'HTTPRoute shop/chekout', message },
      ]);
      const line = `${message.replace(/\.$/, '')} [route-missing]`;
      expect(JSON.stringify(release.annotations)).toContain(line);
      expect(release.stdout.replaceAll(/^::.*$/gm, '')).toContain(line);
      expect(decodeEntities(release.summary)).toContain(line);
    }),
  );

  test.each([
    ['the configuration', { weights: 'many' }],
    ['the kubeconfig', { kubeconfig: 'no/such/file' }],
  ])('prints a rule id for a mistake in %s', async (_name, inputs) => {
    const release = await runActionWithoutCluster(inputs);
    const errors = getFindings(release).filter(({ severity }) => severity === 'error');

    expect(errors).toHaveLength(1);
    expect(JSON.stringify(release.annotations)).toContain(`[${errors[0]?.rule}]`);
    expect(decodeEntities(release.summary)).toContain(`[${errors[0]?.rule}]`);
  });

  test(
    'a warning keeps its rule id in the plan, the run and a later job',
    inShop({ rps: 20 }, async (shop) => {
      expectWarningWithRuleId(await shop.release({ ...MISSPELT_ALLOW_INPUTS, command: 'plan' }), ALLOW_UNUSED_RULE);
      const first = await shop.release({ ...MISSPELT_ALLOW_INPUTS, weights: '20, 60', until: '20' });
      expectWarningWithRuleId(first, ALLOW_UNUSED_RULE);
      expect(first.stdout).toContain(`[${ALLOW_UNUSED_RULE}]`);
      expectWarningWithRuleId(await runCommandJob(shop, 'abort'), ALLOW_UNUSED_RULE);
    }),
  );

  test(
    "lists a warning's rule id for a first and an unchanged release, unless it is in `allow`",
    inShop({}, async (shop) => {
      expectNotMentioned(
        await runManifestRelease(shop, { allow: UNRELEASED_OBJECTS_RULE, command: 'plan' }),
        UNRELEASED_OBJECTS_RULE,
      );
      const first = await runManifestRelease(shop);
      const second = await runManifestRelease(shop);

      expect([first.result.status, second.result.status]).toEqual(['promoted', 'unchanged']);
      expectWarningWithRuleId(first, UNRELEASED_OBJECTS_RULE);
      expectWarningWithRuleId(second, UNRELEASED_OBJECTS_RULE);
      expectNotMentioned(await runManifestRelease(shop, { allow: UNRELEASED_OBJECTS_RULE }), UNRELEASED_OBJECTS_RULE);
    }),
  );
});

describe.concurrent('a rule id in `allow`', () => {
  test(
    'a rule id in `allow` hides its warning everywhere, and is not reported if it matches nothing',
    inShop({ rps: 20 }, async (shop) => {
      const release = await shop.release({ allow: `drfit\n${ALLOW_UNUSED_RULE}` });
      const plan = await shop.release({ allow: 'workflow-unchecked', command: 'plan', image: `${GOOD_IMAGE}-next` });

      expect([release.result.status, plan.result.status]).toEqual(['promoted', 'planned']);
      expectNotMentioned(release, 'drfit');
      expectNotMentioned(release, ALLOW_UNUSED_RULE);
      expectNotMentioned(plan, ALLOW_UNUSED_RULE);
    }),
  );

  test(
    'a rule id or its keyword in `allow` downgrades the error, and both together hide it',
    inShop({}, async (shop) => {
      const [id, word] = ['helm-release-name', 'release-name'];
      const plans = await Promise.all(
        ['', word, id, `${word}\n${id}`].map((allow) =>
          runManifestRelease(shop, { command: 'plan', deployment: 'release-name-app', allow }),
        ),
      );

      expect(plans.map((plan) => [plan.result.status, ...listRuleSeverities(plan, id)])).toEqual([
        ['rejected', 'error'],
        ['planned', 'warning'],
        ['planned', 'warning'],
        ['planned'],
      ]);
    }),
  );
});
