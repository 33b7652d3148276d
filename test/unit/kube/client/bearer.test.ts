import { expect, test } from 'vitest';
import { listKubeconfigCredentials } from '../../../../src/kube/kubeconfig/credentials.ts';
import { readUserToken } from '../../../../src/kube/kubeconfig/user.ts';

test.each(['Bearer t0k3n-s3cr3t', ' bearer  t0k3n-s3cr3t\n'])('of %j the token alone is sent, and hidden', (token) => {
  expect(readUserToken({ token })).toBe('t0k3n-s3cr3t');
  expect(listKubeconfigCredentials({ token })).toContain('t0k3n-s3cr3t');
});

test('a token that only begins with these letters is sent as it is', () => {
  expect(readUserToken({ token: 'bearer-t0k3n' })).toBe('bearer-t0k3n');
});
