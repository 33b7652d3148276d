// Runs the action with a secret in a form that it rejects. The runner must learn to mask it, and no output may have it.
import { expect, test } from 'vitest';
import { runActionWithoutCluster } from '../acceptance/harness/shop.ts';

/** The secret has no digit and no known prefix, so only its place in the input can show that it is one. */
const SECRET = 'opensesame';

const HEADER_FORMS = [
  `Bearer ${SECRET}`,
  `Authorization=Bearer ${SECRET}`,
  `X-Scope-OrgID=shop,X-Api-Key=${SECRET},X-B=c`,
  `- X-Api-Key: "${SECRET}"`,
  `'X-Api-Key: ${SECRET}'`,
  `"X-Api-Key": "${SECRET}",`,
  `- name: X-Api-Key\n  value: '${SECRET}'`,
  `["X-Api-Key: ${SECRET}"]`,
  `[{"name":"Authorization","value":"Bearer ${SECRET}"}]`,
  `{"headers": {"X-Api-Key": "${SECRET}"}}`,
  `headers:\n  X-Api-Key: ${SECRET}`,
  `authorization:\n  type: Bearer\n  credentials: ${SECRET}`,
  `basic_auth:\n  username: reader\n  password: "${SECRET}"`,
  `user: reader\npassword: ${SECRET}`,
  `bearer_token: ${SECRET}`,
  `123456:${SECRET}`,
  `-u 'reader:${SECRET}'`,
  `-H 'X-A: b' --user=reader:${SECRET} -k`,
  `curl -H "Authorization: Bearer ${SECRET}" https://metrics.example`,
  `Authorization: "Bearer ${SECRET}"`,
  `Authorization: Bearer Bearer ${SECRET}`,
  `Authorization: Basic reader:${SECRET}`,
];

const REJECTED_INPUTS = [
  ...HEADER_FORMS.map((text) => ['prometheus-headers', text] as const),
  ...['store', 'web', 'load', 'events'].map((name) => [`${name}-headers`, `X-Api-Key=${SECRET}`] as const),
  ['prometheus', `reader:${SECRET}@metrics.example:9090`],
  ['prometheus', `https://metrics.example/api/v1/query?token=${SECRET}`],
  ['prometheus', `https://reader:${SECRET}@metrics.example/vmui/#/`],
  ['grafana-token', `Bearer ${SECRET}`],
  ['grafana-token', `"${SECRET}"`],
  ['teams-webhook', `"https://hooks.example/?sig=${SECRET}"`],
] as const;

test.each(REJECTED_INPUTS)('rejects `%s` written as %j, masks its secret and never prints it', async (name, text) => {
  const run = await runActionWithoutCluster({ prometheus: 'https://metrics.example', [name]: text });
  const lines = run.stdout.split('\n');
  const printedLines = lines.filter((line) => !line.startsWith('::add-mask::'));

  expect(run.outputs).toMatchObject({ status: 'rejected', 'reason-code': 'invalid-config' });
  expect(lines).toContain(`::add-mask::${SECRET}`);
  expect(JSON.stringify([printedLines, run.summary, run.outputs])).not.toContain(SECRET);
});
