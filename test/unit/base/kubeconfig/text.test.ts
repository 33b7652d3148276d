import { describe, expect, test } from 'vitest';
import { loadKubeconfig } from '../../../../src/base/kubeconfig/load.ts';
import { classifyKubeconfigInput } from '../../../../src/base/kubeconfig/text.ts';
import {
  ACCEPTED_FORMS,
  KUBECONFIG_PASSWORD,
  KUBECONFIG_TOKEN,
  KUBECONFIG_YAML,
  REJECTED_FORMS,
  toBase64,
} from './forms.ts';

const loadInput = (kubeconfig: string) =>
  loadKubeconfig({ kubeconfig, contextName: null, env: {}, findProxy: () => null });

test.each(ACCEPTED_FORMS)('reads a kubeconfig %s', (_name, input) => {
  expect(loadInput(input)).toMatchObject({
    value: { server: 'https://k8s.example', secrets: expect.arrayContaining([KUBECONFIG_TOKEN]) },
  });
});

test.each(REJECTED_FORMS)('rejects a kubeconfig %s, and shows the cause and the right form', (_name, input, cause) => {
  const result = loadInput(input);

  expect(result).toMatchObject({
    problem: {
      rule: 'kubeconfig-unreadable',
      message: expect.stringContaining(cause),
      advice: expect.stringContaining('gh secret set KUBECONFIG < FILE'),
    },
  });
  for (const secret of [KUBECONFIG_TOKEN, KUBECONFIG_PASSWORD, input.slice(20, 40)])
    expect(JSON.stringify(result)).not.toContain(secret);
});

test.each<[string, string, string]>([
  ['newlines removed', KUBECONFIG_YAML.replaceAll('\n', ''), 'line breaks were lost'],
  ['base64 of a text without newlines', toBase64(KUBECONFIG_YAML.replaceAll(/\s+/g, ' ')), 'line breaks were lost'],
  ['lost quotes', '{apiVersion:v1,kind:Config,clusters:[]}', 'JSON quotes were stripped'],
  ['a token', `eyJhbGciOiJSUzI1NiJ9.${'a'.repeat(300)}.c2ln`, 'a bare token'],
  ['a certificate', '-----BEGIN CERTIFICATE-----\nMII\n-----END CERTIFICATE-----', 'a certificate or key'],
  ['base64 of something else', toBase64(Buffer.alloc(200, 0xfe)), 'looks like base64'],
  ['base64 with its start cut off', toBase64(KUBECONFIG_YAML).slice(101), 'looks like base64'],
  ['text that is too long for a path', 'x/y.z/'.repeat(1_000), 'too long to be a path'],
  ['a path in quotes', "'~/.kube/config'", 'quotes'],
])('explains the likely cause of a damaged kubeconfig: %s', (_name, input, expectedText) => {
  expect(loadInput(input)).toMatchObject({
    problem: { rule: 'kubeconfig-unreadable', message: expect.stringContaining(expectedText) },
  });
});

describe('a kubeconfig path', () => {
  test.each([
    'kubeconfig',
    'kubeconfigproductioneast',
    'runner/work/temp/kubeconfig',
    '/home/runner/work/_temp/kubeconfig_1700000000',
    `/var/${'lib/runner/'.repeat(20)}config`,
    'checkout/deploy/environments/production/eu-west-1/clusters/shop-and-checkout/kubeconfig',
    '~/.kube/config',
    '$HOME/.kube/config',
    'C:\\Users\\runneradmin\\.kube\\config',
    'C:\\users\\new\\runner\\config',
    '/a/config:/home/users:/kind:/clusters',
    'D:\\a\\_temp\\6f590200-2b3e-4c1a-9d5e-0123456789ab',
  ])('treats the `kubeconfig` input %s as a path', (path) => {
    expect(classifyKubeconfigInput(path)).toEqual({ kind: 'path', path });
  });
});
