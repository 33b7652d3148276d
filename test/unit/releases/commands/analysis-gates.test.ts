import { expect, test } from 'vitest';
import { DEPLOYMENT } from '../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../src/base/kube/refs.ts';
import { hashTestedVersion } from '../../../../src/base/model/failed-version.ts';
import { checkReleaseGetsAnalysis, listNewDeployments } from '../../../../src/releases/commands/require-analysis.ts';
import { prepareBypassNotice } from '../../../../src/releases/commands/running-version.ts';
import { findVerdictWithoutCanary } from '../../../../src/releases/commands/until-verdict.ts';
import { createFakeClock } from '../../../fakes/clock.ts';
import { createFakeCluster } from '../../../fakes/cluster.ts';
import { buildTestPlan } from '../../../fakes/rollout.ts';
import { UNGATED_ROLLOUT_POLICY } from '../../../fakes/rollout-policy.ts';
import { buildTestSpec } from '../../../fakes/spec.ts';

const REQUIRED = { ...UNGATED_ROLLOUT_POLICY, analysis: 'required' } as const;
const VERDICT = { ...UNGATED_ROLLOUT_POLICY, until: { kind: 'verdict' } } as const;
const groupDeployments = ['checkout', 'admin'];
const direct = (plan: object) => ({ kind: 'direct', planned: { plan } });
const ready = (...plans: object[]) => ({
  kind: 'ready',
  members: plans.map((plan) => ({ plan: buildTestPlan(plan) })),
});
const addsAdmin = { target: { wholeRelease: { newDeployments: ['admin'] } } };

test.each([
  ['rejects a first release', 'run', direct({ isFirst: true }), ['admin']],
  ['rejects its creation without a canary', 'run', direct({ newDeployments: ['admin'] }), ['admin']],
  ['rejects its creation beside a canary', 'run', ready(addsAdmin), ['admin']],
  ['accepts the creation of another service', 'run', direct({ newDeployments: ['checkout'] }), []],
  ['accepts a rollback that brings it back', 'rollback', ready(addsAdmin), []],
  ['accepts another service without metrics', 'run', ready({ metrics: [] }, { policy: REQUIRED }), []],
  ['needs metrics', 'run', ready({}, { policy: REQUIRED, metrics: [], target: { deployment: 'admin' } }), ['admin']],
] as const)('`require-analysis` on the second service %s', async (_, command, preflight, names) => {
  const findMemberSettings = (name: string) => ({ spec: buildTestSpec(name === 'admin' ? { policy: REQUIRED } : {}) });
  const input = { spec: buildTestSpec({ command, groupDeployments }), findMemberSettings };
  expect(await checkReleaseGetsAnalysis(input as never, 'shop', preflight as never)).toMatchObject(
    names.map((name) => ({ rule: 'analysis-required', where: `Deployment ${name}` })),
  );
});

test.each([
  [['deployment-missing', 'namespace-missing'], groupDeployments],
  [['deployment-missing', 'api-unreachable'], []],
  [[], []],
])('after the errors %j, only `until: verdict` takes %j for new', (rules, names) => {
  const findings = [{ rule: 'run-order', severity: 'warning' }, ...rules.map((rule) => ({ rule, severity: 'error' }))];
  const preflight = { kind: 'rejected', findings } as never;
  expect(listNewDeployments(buildTestSpec({ groupDeployments, policy: VERDICT }), preflight)).toEqual(names);
  expect(listNewDeployments(buildTestSpec({ groupDeployments }), preflight)).toEqual([]);
});

test.each([
  ['is rejected in a hook', {}, true, {}, true],
  ['is tested again in a workflow', {}, false, {}, false],
  ['is let through by `skip-analysis`', { skipsAnalysis: true }, true, {}, false],
  ['is tested again with `allow`', { clusterOptions: { allow: ['version-already-failed'] } }, true, {}, false],
  ["is tested again if the second service's stable has changed", {}, true, { stableTemplateHash: 'other' }, false],
])('a version whose canary has failed %s', async (_, changes, isUnattended, secondPlan, isRejected) => {
  const history = ['other', hashTestedVersion(ready({}, {}).members)].map((failedVersionHash) => ({
    failedVersionHash,
    finishedAt: '2026-01-01T00:00:00Z',
  }));
  const spec = { ...buildTestSpec({ policy: VERDICT }), ...changes };
  const input = { spec, isUnattended, clock: createFakeClock(), listPastReleases: async () => history };
  const subject = { namespace: 'shop', deployment: 'checkout', images: [] };
  const outcome = await findVerdictWithoutCanary(input as never, ready({}, secondPlan) as never, subject);
  expect(outcome?.kind === 'rejected' ? outcome.reason.code : outcome).toBe(isRejected ? 'already-failed' : null);
});

const past = (status: string, images = ['app:2'], startedAt = '2026-01-01') => ({ status, images, startedAt });

test.each([
  ['failed', 'already-failed', [past('promoted', ['app:1']), past('rolled-back')]],
  ['failed and was then promoted', undefined, [past('promoted'), past('rolled-back')]],
  ['passed with another sidecar', 'already-deployed', [past('passed', ['app:2', 'proxy:9'])]],
  ['is in no release', 'already-deployed', [past('promoted', []), past('rolled-back', ['app:1'])]],
  ['has outlived a failed canary', undefined, [past('rolled-back', ['app:3'], '2026-03-01')]],
])('a running version that %s gets the notice %s', async (_, noCanaryCause, history) => {
  const containers = [
    { name: 'proxy', image: 'proxy:1' },
    { name: 'app', image: 'app:2' },
  ];
  const conditions = [{ type: 'Progressing', reason: 'NewReplicaSetAvailable', lastUpdateTime: '2026-02-01' }];
  const fields = { ...DEPLOYMENT, spec: { template: { spec: { containers } } }, status: { conditions } };
  const objects = groupDeployments.map((name) => ({ ...fields, metadata: { name, namespace: 'shop' } }));
  const input = {
    spec: buildTestSpec({ groupDeployments }),
    cluster: createFakeCluster({ objects }),
    cancelSignal: new AbortController().signal,
    workload: { getStableRef: (namespace: string, name: string) => createObjectRef(DEPLOYMENT, namespace, name) },
    listPastReleases: async (_namespace: string, name: string) => (name === 'admin' ? history : [past('promoted')]),
  };
  const outcome = { kind: 'unchanged' };
  const addNotice = await prepareBypassNotice(input as never, 'shop', outcome as never);
  expect(addNotice({ outcome } as never).outcome).toEqual({ ...outcome, noCanaryCause });
});
