import { expect, test } from 'vitest';
import { findExpiringLogin } from '../../../../src/adapters/cluster/cloud-login.ts';
import { collectFindings } from '../../../../src/base/findings/finding.ts';
import { loadKubeconfig } from '../../../../src/base/kubeconfig/load.ts';
import { checkCloudLoginExpiry } from '../../../../src/preflight/rules/cluster/credentials-expiry.ts';
import { buildTestRollout } from '../../../fakes/rollout.ts';

const NOW = Date.parse('2026-03-01T10:02:00Z');
const SIGNED_URL = 'https://sts.example/?Action=GetCallerIdentity&X-Amz-Date=20260301T100000Z&X-Amz-Expires=60';
const EKS_USER = { token: `k8s-aws-v1.${Buffer.from(SIGNED_URL).toString('base64url')}` };
const GKE_USER = { token: 'ya29.c.made-up' };
const SESSION = { AWS_SESSION_TOKEN: 'made-up' };
const withPlugin = (command: string, ...args: string[]) => ({
  exec: { apiVersion: 'client.authentication.k8s.io/v1beta1', command, args },
});

const findLogin = (user: object, env = {}) => {
  const kubeconfig = JSON.stringify({
    'current-context': 'a',
    clusters: [{ name: 'a', cluster: { server: 'https://cluster.example' } }],
    users: [{ name: 'a', user }],
    contexts: [{ name: 'a', context: { cluster: 'a', user: 'a' } }],
  });
  const loaded = loadKubeconfig({ kubeconfig, contextName: null, env, findProxy: () => null });
  return loaded.ok ? findExpiringLogin(loaded.value, env, NOW) : expect.fail(JSON.stringify(loaded.problem));
};

test.each<[string, number | null, object, object?]>([
  ['an EKS token that is two minutes old', 13, EKS_USER],
  ['a Google access token', 60, GKE_USER],
  ['an AWS session', 60, withPlugin('/usr/local/bin/aws'), SESSION],
  [
    'an AWS session with an expiry',
    358,
    withPlugin('aws'),
    { ...SESSION, AWS_CREDENTIAL_EXPIRATION: '2026-03-01T16:00:00Z' },
  ],
  ['the Azure CLI', 60, withPlugin('kubelogin', 'get-token', '--login', 'azurecli')],
  ['AWS access keys', null, withPlugin('aws')],
  ['an Azure workload identity', null, withPlugin('kubelogin', 'get-token', '--login', 'workloadidentity')],
  ["a ServiceAccount's token beside an AWS session", null, { token: 'made-up' }, SESSION],
])('the minutes left of %s are %s', (_, minutes, user, env) => {
  const login = findLogin(user, env);

  expect(login && (login.expiresAt - NOW) / 60_000).toBe(minutes);
});

test.each([
  ['GKE', 5, [], GKE_USER],
  ['GKE', 90, ['warning'], GKE_USER],
  ['EKS', 9, ['warning'], EKS_USER],
  ['EKS', 90, ['error'], EKS_USER],
])('a static %s token and a step of %i minutes give the findings %j', (_, minutes, severities, user) => {
  const { plan } = buildTestRollout();
  const steps = plan.steps.slice(0, 1).map((step) => ({ ...step, intervalMs: minutes * 60_000 }));
  const timings = { ...plan.timings, readyTimeoutMs: 300_000, timeoutMs: 18_000_000 };
  const login = findLogin(user) ?? expect.fail('no login');

  const findings = collectFindings((report) => checkCloudLoginExpiry(login, NOW, { ...plan, steps, timings }, report));

  expect(findings.map(({ severity }) => severity)).toEqual(severities);
});
