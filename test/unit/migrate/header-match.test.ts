import { expect, test } from 'vitest';
import { parseHeaderRoutingInput } from '../../../src/config/release/header-routing.ts';
import {
  buildArgoRolloutFixture,
  buildFlaggerCanaryFixture,
  getMigratedConfig,
  migrateFromObjects,
} from './fixtures.ts';

const migrateFlaggerHeaders = (provider: string, headers: object) =>
  getMigratedConfig(
    migrateFromObjects(buildFlaggerCanaryFixture({ iterations: 3, match: [{ headers }] }, { provider })),
  ).match;

test.each([
  ['istio', { x: { prefix: 'v2.' } }, 'header x prefix v2.'],
  ['istio', { x: { suffix: '@acme.com' } }, 'header x regex .*@acme\\.com'],
  ['istio', { x: { exact: '2.1' } }, 'header x regex 2\\.1'],
  ['istio', { x: { regex: 'qa|dev' } }, 'header x regex qa|dev'],
  ['istio', { x: { regex: 'qa' } }, 'header x=qa'],
  ['istio', { cookie: { regex: '.*plan=(a|b).*' } }, 'header cookie regex .*plan=(a|b).*'],
  ['nginx', { x: { regex: '^qa|dev' } }, 'header x regex ^qa.*|.*dev.*'],
  ['nginx', { x: { regex: '(?i).*qa' } }, 'header x regex (?i).*qa.*'],
  ['nginx', { x: { regex: '^qa$' } }, 'header x=qa'],
  ['contour', { x: { prefix: 'Chrome' } }, 'header x regex .*Chrome.*'],
])("converts Flagger's match on %s from %j to `%s`", (provider, headers, expected) => {
  expect(migrateFlaggerHeaders(provider, headers)).toBe(expected);
  expect(parseHeaderRoutingInput(expected).ok).toBe(true);
});

test.each([
  { x: { regex: '^(?!.*Chrome).*Safari.*' } },
  { x: { regex: '.*' } },
  { x: {} },
  { authorization: { prefix: 'Bearer abc' } },
])("does not convert Flagger's match %j, which the input would reject", (headers) => {
  expect(migrateFlaggerHeaders('istio', headers)).toBeUndefined();
});

test.each([
  [{ istio: { virtualService: { name: 'web' } } }, { prefix: 'qa-' }, 'header x prefix qa-'],
  [{ istio: { virtualService: { name: 'web' } } }, { regex: 'qa-\\d' }, 'header x regex qa-\\d'],
  [{ apisix: { route: { name: 'web' } } }, { regex: 'qa-\\d' }, 'header x regex .*qa-\\d.*'],
  [{ alb: { ingress: 'web' } }, { exact: 'qa-*' }, 'header x prefix qa-'],
  [{ alb: { ingress: 'web' } }, { exact: '*qa*' }, undefined],
])("converts Argo's setHeaderRoute on %j from %j to `%s`", (trafficRouting, headerValue, expected) => {
  const steps = [{ setHeaderRoute: { name: 'qa', match: [{ headerName: 'x', headerValue }] } }, { setWeight: 20 }];
  const rollout = buildArgoRolloutFixture({ stableService: 'web', trafficRouting, steps });

  expect(getMigratedConfig(migrateFromObjects(rollout)).preview).toBe(expected);
});

test.each([
  [
    { gateway: { httpRouteName: 'web' } },
    { name: 'x', type: 'RegularExpression', value: 'qa-\\d' },
    'header x regex qa-\\d',
  ],
  [
    { ingress: { name: 'web' } },
    { name: 'x', type: 'RegularExpression', value: 'qa-\\d' },
    'header x regex .*qa-\\d.*',
  ],
  [{ ingress: { name: 'web' } }, { name: 'canary-by-cookie', value: 'beta' }, 'cookie beta=always'],
])("converts Kruise's match on %j from %j to `%s`", (route, header, expected) => {
  const canary = {
    trafficRoutings: [{ service: 'web', ...route }],
    steps: [{ matches: [{ headers: [header] }] }, { traffic: '20%' }],
  };
  const rollout = {
    apiVersion: 'rollouts.kruise.io/v1beta1',
    kind: 'Rollout',
    metadata: { name: 'web', namespace: 'shop' },
    spec: { workloadRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }, strategy: { canary } },
  };

  expect(getMigratedConfig(migrateFromObjects(rollout)).match).toBe(expected);
});
