import { describe, expect, test } from 'vitest';
import { buildPullRequestEvent } from '../../sandbox/github/events.ts';
import type { ReleaseRun } from '../harness/shop.ts';
import { BAD_IMAGE, HEAD_SHA, inShop, stripFencedBlocks } from '../harness/shop.ts';

const HOSTILE_NAME = 'a|b `c` <img src=x onerror=alert(1)> ::error::d ##[error]e @everyone';
const selector = 'http_requests_total{pod=~"{{pods}}"';

/** Asserts that no hostile text became HTML, a mention, a table cell or a workflow command. */
const expectNoInjection = (release: ReleaseRun, texts: readonly string[]): void => {
  for (const text of texts) {
    const rendered = stripFencedBlocks(text).replace(/<code>.*?<\/code>|`[^`\n]*`/g, '');
    expect(rendered).not.toMatch(/<img|@everyone/);
    for (const table of rendered.match(/(?:^\| .*\n?)+/gm) ?? []) {
      const cellCounts = table
        .trimEnd()
        .split('\n')
        .map((row) => row.split('|').length);
      expect(new Set(cellCounts).size).toBe(1);
    }
  }
  expect(release.stdout.split('\n').filter((line) => /^\s*(::error::d|##\[error\]e)/.test(line))).toEqual([]);
  expect(release.annotations.filter(({ message }) => /^d\b|^e\b/.test(message))).toEqual([]);
};

describe.concurrent('untrusted text', () => {
  test(
    'escapes a hostile metric name in the log, the summary and the comment',
    inShop({ rps: 200, github: { pulls: [{ number: 7, headSha: HEAD_SHA }] } }, async (shop) => {
      const metrics = `- name: ${JSON.stringify(HOSTILE_NAME)}\n  requests: ${selector}}\n  failures: ${selector},code=~"5.."}\n`;
      const release = await shop.release(
        { image: BAD_IMAGE, metrics, comment: 'auto', 'commit-status': 'auto' },
        { event: buildPullRequestEvent({ number: 7, headSha: HEAD_SHA }) },
      );

      expect(release.outputs).toMatchObject({ status: 'rolled-back', 'failed-metric': HOSTILE_NAME });
      expectNoInjection(release, [release.summary, shop.github.comments[0]?.body ?? '']);
    }),
  );

  test(
    'keeps a hostile Prometheus label from injecting markup into a rejection',
    inShop({ rps: 100 }, async (shop) => {
      const label = '::error::d\n##[error]e | <img src=x onerror=alert(1)> ``` @everyone';
      shop.prometheus.set({ __name__: 'strange', label }, 1);
      await shop.until('a scrape', () => [...shop.prometheus.samples.keys()].some((key) => key.includes('strange')));
      const metrics = `- name: strange\n  query: strange{pod=~"{{pods}}"}\n  max: 1\n`;
      const release = await shop.release({ metrics });

      expect(release.outputs).toMatchObject({ status: 'rejected', 'reason-code': 'metric-not-found' });
      expectNoInjection(release, [release.summary]);
    }),
  );

  test(
    'escapes a hostile error message from the API server',
    inShop({}, async (shop) => {
      shop.cluster.faults.push({
        matches: ({ verb, resource }) => verb === 'list' && resource === 'pods',
        answer: { kind: 'status', code: 500, reason: 'InternalError', message: `::error::d\n${HOSTILE_NAME}` },
      });
      const release = await shop.release();

      expect(release.outputs['status']).toBe('rejected');
      expectNoInjection(release, [release.summary]);
    }),
  );

  test(
    'rejects a hostile image name, and escapes it in the report',
    inShop({}, async (shop) => {
      const release = await shop.release({ image: 'registry.example/a|b`c`:<img src=x onerror=alert(1)>\n::error::d' });

      expect(release.outputs).toMatchObject({ status: 'rejected', 'reason-code': 'invalid-config' });
      expectNoInjection(release, [release.summary]);
    }),
  );
});

describe.concurrent('secrets', () => {
  test(
    'masks all secrets before the first log line, and prints none of them on failure',
    inShop({}, async (shop) => {
      const token = shop.cluster.token('deployer', []);
      shop.prometheus.faults.push({ answer: { kind: 'reset' } });
      const release = await shop.release({
        kubeconfig: shop.cluster.kubeconfig(token),
        'prometheus-headers': 'Authorization: Bearer header-secret-1\nX-Key: header-secret-2',
        'github-token': 'ghs_github-secret',
        metrics: '- name: load\n  query: sum(up{pod=~"{{pods}}"})\n  max: 1\n',
      });

      expect(release.outputs['reason-code']).toBe('forbidden');
      for (const secret of [token, 'header-secret-1', 'header-secret-2', 'ghs_github-secret']) {
        expect(release.masks).toContain(secret);
        expect(release.everything).not.toContain(secret);
      }
      const lines = release.stdout.split('\n');
      const firstText = lines.findIndex((line) => !line.startsWith('::add-mask::'));
      expect(lines.slice(firstText).filter((line) => line.startsWith('::add-mask::'))).toEqual([]);
    }),
  );

  test(
    'hides a password in the Prometheus URL when Prometheus is unreachable',
    inShop({}, async (shop) => {
      shop.prometheus.faults.push({ answer: { kind: 'reset' } });
      const release = await shop.release({
        prometheus: shop.prometheus.url.replace('//', '//reader:address-secret@'),
        metrics: '- name: load\n  query: sum(up{pod=~"{{pods}}"})\n  max: 1\n',
      });

      expect(release.outputs['reason-code']).toBe('metrics-unreachable');
      expect(release.everything).not.toContain('address-secret');
    }),
  );

  test(
    'hides a kubeconfig token that the cluster rejects',
    inShop({}, async (shop) => {
      const release = await shop.release({ kubeconfig: shop.cluster.kubeconfig('refused-token-0123456789') });

      expect(release.outputs['status']).toBe('rejected');
      expect(release.masks).toContain('refused-token-0123456789');
      expect(release.everything).not.toContain('refused-token-0123456789');
    }),
  );
});

describe.concurrent('an event from a fork', () => {
  test(
    'rejects a pull request from a fork before any request to the cluster or Prometheus',
    inShop({}, async (shop) => {
      const event = buildPullRequestEvent({ number: 7, headSha: HEAD_SHA, headRepository: 'mallory/checkout' });
      const release = await shop.release({}, { event });

      expect(release.outputs).toMatchObject({ status: 'rejected', 'reason-code': 'untrusted-event' });
      expect(release.code).toBe(1);
      expect(shop.cluster.calls).toEqual([]);
      expect(shop.prometheus.requests).toEqual([]);
    }),
  );

  test(
    'rejects a comment event if GitHub does not confirm where the pull request comes from',
    inShop({}, async (shop) => {
      const payload = {
        action: 'created',
        comment: { body: '/canary' },
        issue: { number: 9, pull_request: {} },
        repository: { full_name: 'acme/checkout' },
      };
      const release = await shop.release({}, { event: { name: 'issue_comment', payload } });

      expect(release.outputs).toMatchObject({ status: 'rejected', 'reason-code': 'untrusted-event' });
      expect(shop.cluster.calls).toEqual([]);
    }),
  );
});
