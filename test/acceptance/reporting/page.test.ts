import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { buildPushEvent } from '../../sandbox/github/events.ts';
import { getActionStepInputs, readDocumentedWorkflow } from '../../sandbox/runner/workflow.ts';
import { inControllerShop } from '../harness/controller-shop.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { BAD_IMAGE, GOOD_IMAGE, HEAD_SHA, inShop, type StepInputs } from '../harness/shop.ts';

const root = mkdtempSync(join(tmpdir(), 'canary-page-'));
afterAll(() => rmSync(root, { recursive: true }));

const [EU_INPUTS = {}, US_INPUTS = {}] = getActionStepInputs(
  readDocumentedWorkflow('guides/status-page.md', 'page').jobs['page'],
  {},
).map((inputs): StepInputs => ({ ...inputs, deployment: '' }));
const createTempFolder = (): string => mkdtempSync(join(root, 'folder-'));
const readStatusPage = (workspace: string): string => readFileSync(join(workspace, 'site/index.html'), 'utf8');
const listElementTexts = (page: string, tag: string): readonly string[] =>
  [...page.matchAll(new RegExp(`<${tag}\\b.*?</${tag}>`, 'g'))].map(([element]) =>
    element.replace(/<.*?>/g, '').replace(/\s+/g, ' ').trim(),
  );

describe.concurrent('the status page', () => {
  test(
    "the status page lists all clusters' rollouts and versions, with one request for the commits",
    inShop({ github: { commits: [{ sha: HEAD_SHA, message: '<img src=x> faster\n\nwhy' }] } }, (eu) =>
      inShop({}, async (us) => {
        const run = { event: buildPushEvent(HEAD_SHA), github: eu.github, workspace: createTempFolder() };
        const clusterInputs = { 'commit-status': 'auto', clusters: 'eu-west, us-east', 'cluster-name': 'eu-west' };
        await eu.release({ ...clusterInputs, image: `${GOOD_IMAGE}-crash`, 'ready-timeout': '2s' }, run);
        await eu.release(clusterInputs, run);
        await us.release({ ...clusterInputs, 'cluster-name': 'us-east', until: '50' }, run);
        const writeCount = us.cluster.writes().length;

        expectStatus(await eu.release(EU_INPUTS, run), 'accepted', 'listed', 0);
        expectStatus(await us.release(US_INPUTS, run), 'accepted', 'listed', 0);
        expect(listElementTexts(readStatusPage(run.workspace), 'li')).toEqual([
          expect.stringMatching(/^shop\/checkout in us-east waiting 1.4.1 → 1.4.2 · 50% on the new version paused/),
          'shop/checkout differs eu-west 1.4.2 us-east 1.4.1',
          expect.stringMatching(
            /^shop\/checkout in eu-west done 1.4.2 serves all .* &#60;img src=x&#62; faster · run 4711$/,
          ),
          expect.stringMatching(/^shop\/checkout in eu-west rolled back 1.4.2-crash rolled back after/),
        ]);
        expect(eu.github.requests.filter(({ path }) => path.includes('/commits?'))).toHaveLength(1);
        expect(us.cluster.writes()).toHaveLength(writeCount);
      })(),
    ),
  );

  test(
    'the status page names the clusters that it could not read, instead of claiming no rollouts',
    inShop({}, async (shop) => {
      const workspace = createTempFolder();
      mkdirSync(join(workspace, 'site'));
      writeFileSync(join(workspace, 'site/cluster-0123456789.json'), '{"schemaVersion":2}');
      shop.github.faults.push({ answer: { kind: 'status', code: 403 } });
      const step = await shop.release({ ...EU_INPUTS, context: 'gone', clusters: 'eu-west, us-east' }, { workspace });
      const page = readStatusPage(workspace);

      expectStatus(step, 'rejected', 'cluster-unreachable', 1);
      expect(listElementTexts(page, 'h1')).toEqual(['No open rollout was seen, 2 clusters were not read']);
      for (const text of [
        'eu-west was not read',
        'us-east was not read',
        'contents: read',
        '0123456789.json cannot be read',
      ])
        expect(page).toContain(text);
    }),
  );

  test(
    'does not write the status page through a symlink that leaves the workspace',
    inShop({}, async (shop) => {
      const [workspace, outside] = [createTempFolder(), createTempFolder()];
      symlinkSync(outside, join(workspace, 'site'), 'junction');
      const step = await shop.release({ ...EU_INPUTS, page: 'site/deep' }, { workspace });

      expectStatus(step, 'rejected', 'invalid-config', 1);
      expect([step.stdout, readdirSync(outside)]).toEqual([expect.stringContaining('is outside the workspace'), []]);
    }),
  );
});

test.each(['Flagger', 'Argo'] as const)(
  'after a rollback by %s, the comment, deployment record and status page agree on the old version',
  (name) =>
    inControllerShop(name, async (shop) => {
      const workspace = createTempFolder();
      const clusterInputs = { 'cluster-name': 'eu-west', clusters: 'eu-west', environment: 'production' };
      const { stdout } = await shop.start({ ...clusterInputs, image: BAD_IMAGE, 'deployment-record': 'true' }).ended;
      await shop.give('status', EU_INPUTS, { workspace });

      expect(shop.comment()).toContain('### 🔴 checkout: rolled back in eu-west');
      expect([...shop.github.records.values()], stdout).toMatchObject([{ version: '1.4.1' }]);
      expect(listElementTexts(readStatusPage(workspace), 'li')).toEqual([
        'shop/checkout eu-west 1.4.1',
        expect.stringMatching(/^shop\/checkout in eu-west rolled back /),
      ]);
    })(),
);
