import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { type ClusterAddress, chooseCloudLogin } from '../../../../../src/front-ends/cli/init/cloud-login.ts';
import type { CliContext } from '../../../../../src/front-ends/cli/subcommand.ts';

const EKS = {
  server: 'https://a1.gr7.eu-west-1.eks.amazonaws.com',
  contextName: 'arn:aws:eks:eu-west-1:123456789012:cluster/live',
};
const GKE = { server: 'https://203.0.113.7', contextName: 'gke_acme-live_europe-west1_live' };
const AKS = { server: 'https://live-a1.hcp.westeurope.azmk8s.io', contextName: 'live' };
const OTHER = { server: 'https://cluster.example', contextName: 'live' };

const chooseLogin = async (address: ClusterAddress, options: CliContext['options']) => {
  const warnings: string[] = [];
  const cli = { options, terminal: { isInteractive: false }, run: { log: { warning: warnings.push.bind(warnings) } } };
  return { ...(await chooseCloudLogin(cli as unknown as CliContext, address, 'shop')), warnings };
};

test('--auth oidc fills in what the kubeconfig shows, and uses repository variables for the rest', async () => {
  const logins = await Promise.all([
    chooseLogin(EKS, { auth: 'oidc' }),
    chooseLogin({ ...EKS, contextName: 'renamed' }, { auth: 'oidc' }),
    chooseLogin(GKE, { auth: 'oidc' }),
    chooseLogin(AKS, { auth: 'oidc', ciUser: 'object-id' }),
  ]);

  await expect(
    stringify(
      logins.map((login) => login.ok && login.value),
      { lineWidth: 0 },
    ),
  ).toMatchFileSnapshot('golden/cloud-logins.yml');
});

test.each([EKS, GKE, AKS])('a script keeps the token on $server, and is told of OIDC', async (address) => {
  expect(await chooseLogin(address, {})).toMatchObject({
    value: null,
    warnings: [expect.stringContaining('--auth oidc')],
  });
  expect(await chooseLogin(address, { auth: 'token' })).toMatchObject({ value: null, warnings: [] });
});

test('--auth oidc is rejected for an unknown cloud, and for AKS without the object ID', async () => {
  expect(await chooseLogin(OTHER, { auth: 'oidc' })).toMatchObject({ problem: expect.stringContaining('--auth eks') });
  expect(await chooseLogin(AKS, { auth: 'oidc' })).toMatchObject({ problem: expect.stringContaining('--ci-user') });
});
