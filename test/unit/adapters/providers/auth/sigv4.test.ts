import { expect, test } from 'vitest';
import { signAwsRequest } from '../../../../../src/adapters/providers/auth/sigv4.ts';

const KEYS = { accessKeyId: 'ID', secretAccessKey: 'secret', sessionToken: 'a/b+c==' };
const NOW = Date.parse('2026-03-01T10:00:00Z');

// The expected signatures are the output of test/bench/logins/sign.py for the same requests.
test.each([
  ['GET', '', '13866610d54f64f88c14e09fcd4a1f706b4920c9b3c4332efbd213f5dfeddaac'],
  ['POST', '{"a":"ü"}', '20301cc3544bad85b1a16212321532f5101f0660221f7ede24ff16047608ad51'],
])('signs a %s request as botocore does, and sends the URL as it was signed', (method, body, signature) => {
  const url = `https://store.test/logs-*/a%20b?${new URLSearchParams({ time: '1', query: 'sum (a+b)*2' })}`;
  const signed = signAwsRequest(
    { method, url, body, headers: [['X-Amz-Target', 'A.B']] },
    KEYS,
    { region: 'eu-west-1', signingService: 'aps' },
    NOW,
  );

  expect(signed.headers.at(-1)?.[1]).toContain(`Signature=${signature}`);
  expect(signed.url).toBe('https://store.test/logs-*/a%20b?query=sum%20%28a%2Bb%29%2A2&time=1');
});
