import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { expectRejected, GOOD, type Inputs, inShop, type Release, releaseWithoutCluster, type Shop } from './shop.ts';
import { give } from './steering.ts';

const withoutEntities = (text: string): string =>
  text.replace(/&#(\d+);/g, (_, digits: string) => String.fromCodePoint(Number(digits))).replaceAll('\u200b', '');
const findingsOf = ({
  outputs,
}: Release): readonly Readonly<Record<'rule' | 'severity' | 'where' | 'message', string>>[] =>
  JSON.parse(outputs['result'] ?? '').findings;

const severitiesOf = (release: Release, id: string): readonly string[] =>
  findingsOf(release).flatMap(({ rule, severity }) => (rule === id ? severity : []));

/** The id is printed and listed, and the older fields of `result` do not have it. */
const expectWarning = (release: Release, id: string): void => {
  expect(severitiesOf(release, id), release.stdout).toEqual(['warning']);
  expect(withoutEntities(release.summary)).toContain(`[${id}]`);
  const { message = '' } = findingsOf(release).find(({ rule }) => rule === id) ?? {};
  expect(release.result.warnings).toContainEqual(expect.stringContaining(message.replace(/\.$/, '')));
  expect(`${message} ${release.result.warnings} ${release.result.reason}`).not.toContain(`[${id}]`);
};

const expectNoTrace = (release: Release, id: string): void => expect(release.everything).not.toContain(id);

const UNUSED = 'allow-unused';
const TYPO = { allow: 'drfit' };
const UNRELEASED = 'manifest-unreleased-objects';

/** A Deployment, and a ConfigMap that is not released. */
const releaseManifest = async (shop: Shop, inputs: Inputs = {}): Promise<Release> => {
  const { deployment = 'basket' } = inputs;
  const labels = { app: 'basket' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'basket', image: GOOD }] } };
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
    writeFileSync(join(workspace, 'app.yaml'), documents.map((one) => JSON.stringify(one)).join('\n---\n'));
    return await shop.release({ image: '', deployment, manifest: 'app.yaml', ...inputs }, { workspace });
  } finally {
    rmSync(workspace, { recursive: true, force: true });
  }
};

describe.concurrent('a rule id', () => {
  test(
    'follows an error in the log, its annotation and the summary, and does not allow it',
    inShop({}, async (shop) => {
      const release = await shop.release({ route: 'httproute/chekout', allow: 'route-missing' });

      expectRejected(shop, release, 'route-not-found');
      const message = release.result.reason;
      expect(findingsOf(release)).toEqual([
        expect.objectContaining({ rule: 'interval-short', severity: 'warning' }),
        { rule: 'route-missing', severity: 'error', where: 'HTTPRoute shop/chekout', message },
      ]);
      const line = `${message.replace(/\.$/, '')} [route-missing]`;
      expect(JSON.stringify(release.annotations)).toContain(line);
      expect(release.stdout.replaceAll(/^::.*$/gm, '')).toContain(line);
      expect(withoutEntities(release.summary)).toContain(line);
    }),
  );

  test.each([
    ['the configuration', { weights: 'many' }],
    ['the kubeconfig', { kubeconfig: 'no/such/file' }],
  ])('comes with a mistake in %s', async (_name, inputs) => {
    const release = await releaseWithoutCluster(inputs);
    const errors = findingsOf(release).filter(({ severity }) => severity === 'error');

    expect(errors).toHaveLength(1);
    expect(JSON.stringify(release.annotations)).toContain(`[${errors[0]?.rule}]`);
    expect(withoutEntities(release.summary)).toContain(`[${errors[0]?.rule}]`);
  });

  test(
    'stays with a warning from the plan to a later job',
    inShop({ rps: 20 }, async (shop) => {
      expectWarning(await shop.release({ ...TYPO, command: 'plan' }), UNUSED);
      const first = await shop.release({ ...TYPO, weights: '20, 60', until: '20' });
      expectWarning(first, UNUSED);
      expect(first.stdout).toContain(`[${UNUSED}]`);
      expectWarning(await give(shop, 'abort'), UNUSED);
    }),
  );

  test(
    'is listed for a first release and for an unchanged one, until it is allowed',
    inShop({}, async (shop) => {
      expectNoTrace(await releaseManifest(shop, { allow: UNRELEASED, command: 'plan' }), UNRELEASED);
      const first = await releaseManifest(shop);
      const again = await releaseManifest(shop);

      expect([first.result.status, again.result.status]).toEqual(['promoted', 'unchanged']);
      expectWarning(first, UNRELEASED);
      expectWarning(again, UNRELEASED);
      expectNoTrace(await releaseManifest(shop, { allow: UNRELEASED }), UNRELEASED);
    }),
  );
});

describe.concurrent('a rule id in `allow`', () => {
  test(
    'hides a warning everywhere, and is not reported where it matches nothing',
    inShop({ rps: 20 }, async (shop) => {
      const release = await shop.release({ allow: `drfit\n${UNUSED}` });
      const plan = await shop.release({ allow: 'workflow-unchecked', command: 'plan', image: `${GOOD}-next` });

      expect([release.result.status, plan.result.status]).toEqual(['promoted', 'planned']);
      expectNoTrace(release, 'drfit');
      expectNoTrace(release, UNUSED);
      expectNoTrace(plan, UNUSED);
    }),
  );

  test(
    'downgrades an error that offers a word, as the word does; both together hide it',
    inShop({}, async (shop) => {
      const [id, word] = ['helm-release-name', 'release-name'];
      const plans = await Promise.all(
        ['', word, id, `${word}\n${id}`].map((allow) =>
          releaseManifest(shop, { command: 'plan', deployment: 'release-name-app', allow }),
        ),
      );

      expect(plans.map((plan) => [plan.result.status, ...severitiesOf(plan, id)])).toEqual([
        ['rejected', 'error'],
        ['planned', 'warning'],
        ['planned', 'warning'],
        ['planned'],
      ]);
    }),
  );
});
