import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { INPUTS } from '../../../src/config/inputs/inputs.ts';
import { type ConfigResult, parseConfigToSpec, type RawConfigText } from '../../../src/config/read.ts';
import { formatFindingWithPosition } from '../../../src/findings/position.ts';
import { cases } from '../../many.ts';
import { CATALOGUE, GOOD_FILE, GOOD_INPUTS } from './fixtures.ts';
import { anyCredential, anyMangle, leakFinder, mangled } from './leaks.ts';

const SEEDED = { seed: 20_261_218, numRuns: cases(400, 4_000) };

/** What people mean to give, with a credential in it, and the input that it belongs into. */
const WHOLE: Readonly<Record<string, readonly ((secret: string) => string)[]>> = {
  'github-token': [(secret) => secret],
  prometheus: [
    (secret) => `https://reader:${secret}@prometheus.example.com/select/0`,
    (secret) => `https://${secret}@prometheus.example.com`,
    (secret) => `reader:${secret}@prometheus.example.com:9090`,
    (secret) => `htps://reader:${secret}@@prometheus.example.com`,
    (secret) => `https:/reader:${secret}@prometheus.example.com`,
    (secret) => `https://prometheus.example.com/?token=${secret}`,
    (secret) => `prometheus.example.com?apikey=${secret}`,
    (secret) => `service://monitoring/prometheus?access_token=${secret}`,
    (secret) => `service://reader:${secret}@monitoring/prometheus:9090`,
  ],
  'prometheus-headers': [
    (secret) => `Authorization: Bearer ${secret}`,
    (secret) => `X-Scope-OrgID: shop\nAuthorization: Bearer ${secret}\nX-Api-Key: ${secret}`,
    (secret) => `-H 'Authorization: Bearer ${secret}'`,
    (secret) => `'Authorization: Bearer ${secret}'`,
    (secret) => `Authorization=Bearer ${secret}`,
    (secret) => `{"Authorization": "Bearer ${secret}"}`,
    (secret) => `${secret}:`,
  ],
  'prometheus-ca': [
    (secret) => `-----BEGIN PRIVATE KEY-----\n${secret}\n${secret}\n-----END PRIVATE KEY-----`,
    (secret) => `-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n${secret}`,
  ],
  kubeconfig: [
    (secret) =>
      `apiVersion: v1\nkind: Config\nclusters:\n- name: shop\n  cluster: { server: "https://cluster.example" }\nusers:\n- name: deployer\n  user:\n    token: ${JSON.stringify(secret)}\n`,
  ],
};

const anyWhole = fc
  .constantFrom(...Object.entries(WHOLE))
  .chain(([name, forms]) => fc.record({ name: fc.constant(name), form: fc.constantFrom(...forms) }));

const textsOf = (read: ConfigResult): readonly string[] =>
  [...read.warnings, ...('issues' in read ? read.issues : [])].flatMap((one) => [
    formatFindingWithPosition(one),
    one.where,
    one.at?.path ?? '',
  ]);

const expectNoLeak = (text: RawConfigText, secret: string): void => {
  const leak = leakFinder([secret]);
  for (const told of textsOf(parseConfigToSpec(text, CATALOGUE))) expect(leak(told)).toBeNull();
};

describe('a credential', () => {
  test('is in no message, however its input is written', () => {
    fc.assert(
      fc.property(anyWhole, anyCredential, anyMangle, fc.boolean(), ({ name, form }, secret, how, isCommand) => {
        const value = mangled(how, form(secret), name);
        const inputs = { ...GOOD_INPUTS, ...(isCommand ? { command: 'abort' } : {}), [name]: value };

        expectNoLeak({ inputs, unknownInputs: [], file: null }, secret);
      }),
      { ...SEEDED, numRuns: 4_000 },
    );
  });

  test('is in no message, whichever input it was put into', () => {
    const anyInput = fc.constantFrom(...INPUTS.map(({ name }) => name));

    fc.assert(
      fc.property(anyWhole, anyCredential, anyMangle, anyInput, ({ name, form }, secret, how, wrong) => {
        const inputs = { ...GOOD_INPUTS, [wrong]: mangled(how, form(secret), name) };

        expectNoLeak({ inputs, unknownInputs: [], file: null }, secret);
      }),
      SEEDED,
    );
  });

  test('is in no message about the config file, wherever it stands there', () => {
    const anyPlace = fc.constantFrom(...GOOD_FILE.split('\n').keys());

    fc.assert(
      fc.property(anyWhole, anyCredential, anyMangle, anyPlace, ({ name, form }, secret, how, line) => {
        const lines = GOOD_FILE.split('\n');
        const key = /^[\s-]*[\w-]+: /.exec(lines[line] ?? '')?.[0] ?? `${name}: `;
        const text = lines.with(line, `${key}${mangled(how, form(secret), name)}`).join('\n');

        expectNoLeak({ inputs: GOOD_INPUTS, unknownInputs: [], file: { path: 'canary.yml', text } }, secret);
      }),
      SEEDED,
    );
  });
});
