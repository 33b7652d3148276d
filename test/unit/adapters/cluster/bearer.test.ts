import { expect, test } from 'vitest';
import { listKubeconfigCredentials } from '../../../../src/base/kubeconfig/credentials.ts';
import { readUserToken } from '../../../../src/base/kubeconfig/user.ts';

test.each(['Bearer t0k3n-s3cr3t', ' bearer  t0k3n-s3cr3t\n'])(
  'strips the Bearer prefix from the kubeconfig token %j, and masks the token',
  (token) => {
    expect(readUserToken({ token })).toBe('t0k3n-s3cr3t');
    expect(listKubeconfigCredentials({ token })).toContain('t0k3n-s3cr3t');
  },
);

test('keeps a token that merely starts with `bearer-` unchanged', () => {
  expect(readUserToken({ token: 'bearer-t0k3n' })).toBe('bearer-t0k3n');
});
