// The README's quick start, with the Role of docs/account.yaml, on a healthy application.
import { expect, test } from 'vitest';
import { type Played, withApp } from '../sandbox/app/release.ts';
import type { Exporter, Scenario } from '../sandbox/app/scenario.ts';
import type { Result } from './shop.ts';

const healthy = (exporter: Exporter): Scenario => ({ name: 'quick start', expect: 'promoted', exporter });

/** The sandbox's releases turn these off; the quick start leaves them at their defaults. */
const DEFAULTS = { comment: '', 'commit-status': '' };

const resultOf = ({ run }: Played): Result => JSON.parse(run.outputs['result'] ?? 'null');

const expectNoWarning = (played: Played, status: string): void => {
  const { warnings, findings } = resultOf(played);
  expect(played.run.outputs['status']).toBe(status);
  expect(warnings).toEqual([]);
  expect(findings.filter(({ severity }) => severity !== 'note')).toEqual([]);
  expect(played.run.annotations.filter(({ level }) => level !== 'notice')).toEqual([]);
  expect(played.run.summary).not.toContain('⚠️');
};

test.each<Exporter>(['pods', 'express', 'traefik', 'istio'])('the plan has notes and no warning: %s', (exporter) =>
  withApp(healthy(exporter), 1, async (app) => {
    const plan = await app.release({ ...DEFAULTS, command: 'plan' });

    expectNoWarning(plan, 'planned');
    expect(resultOf(plan).findings.map(({ rule }) => rule)).toEqual(
      expect.arrayContaining(['node-capacity-unchecked', 'rbac-unreadable', 'preset-auto-selected']),
    );
  }),
);

test('the release is promoted without a warning', () =>
  withApp(healthy('pods'), 1, async (app) => expectNoWarning(await app.release(DEFAULTS), 'promoted')));

test("a NetworkPolicy that selects only stable's pods rejects the release", () =>
  withApp(healthy('pods'), 1, async (app) => {
    app.sandbox.cluster.apply([
      {
        apiVersion: 'networking.k8s.io/v1',
        kind: 'NetworkPolicy',
        metadata: { name: 'no-egress', namespace: 'shop' },
        spec: { podSelector: { matchLabels: { app: 'checkout' } }, policyTypes: ['Egress'] },
      },
    ]);

    const { status, findings } = resultOf(await app.release(DEFAULTS));

    expect(status).toBe('rejected');
    expect(findings).toContainEqual(expect.objectContaining({ rule: 'network-policy-mismatch', severity: 'error' }));
  }));
