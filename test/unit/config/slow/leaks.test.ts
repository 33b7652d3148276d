import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { formatFindingWithPosition } from '../../../../src/base/findings/position.ts';
import type { RawConfigText } from '../../../../src/config/create-reader.ts';
import { INPUTS } from '../../../../src/config/inputs/inputs.ts';
import { parseConfigToSpec } from '../../../../src/config/read.ts';
import type { ConfigResult } from '../../../../src/config/result.ts';
import { chooseCaseCount } from '../../../case-sampling.ts';
import { TEST_ADAPTER_CATALOG, VALID_CONFIG_FILE, VALID_INPUTS } from '../fixtures.ts';
import { anyCredential, anyMangling, applyMangling, createLeakFinder } from '../leaks.ts';

const PROPERTY_OPTIONS = { seed: 20_261_218, numRuns: chooseCaseCount(400, 4_000) };

/** Realistic input values that embed a credential, keyed by the input that they are meant for. */
const CREDENTIAL_TEMPLATES: Readonly<Record<string, readonly ((secret: string) => string)[]>> = {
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

const anyCredentialTemplate = fc
  .constantFrom(...Object.entries(CREDENTIAL_TEMPLATES))
  .chain(([name, forms]) => fc.record({ name: fc.constant(name), form: fc.constantFrom(...forms) }));

const listFindingTexts = (result: ConfigResult): readonly string[] =>
  [...result.warnings, ...(result.kind === 'invalid' ? result.issues : [])].flatMap((finding) => [
    formatFindingWithPosition(finding),
    finding.where,
    finding.position?.path ?? '',
  ]);

const expectNoLeak = (text: RawConfigText, secret: string): void => {
  const findLeak = createLeakFinder([secret]);
  for (const findingText of listFindingTexts(parseConfigToSpec(text, TEST_ADAPTER_CATALOG)))
    expect(findLeak(findingText)).toBeNull();
};

describe('credentials in config errors', () => {
  test('no config message leaks a credential, however its input is mangled', async () => {
    await fc.assert(
      fc.property(
        anyCredentialTemplate,
        anyCredential,
        anyMangling,
        fc.boolean(),
        ({ name, form }, secret, mangling, isCommand) => {
          const value = applyMangling(mangling, form(secret), name);
          const inputs = { ...VALID_INPUTS, ...(isCommand ? { command: 'abort' } : {}), [name]: value };

          expectNoLeak({ inputs, unknownInputs: [], file: null }, secret);
        },
      ),
      { ...PROPERTY_OPTIONS, numRuns: 4_000 },
    );
  });

  test('no config message leaks a credential that was put into the wrong input', async () => {
    const anyInput = fc.constantFrom(...INPUTS.map(({ name }) => name));

    await fc.assert(
      fc.property(
        anyCredentialTemplate,
        anyCredential,
        anyMangling,
        anyInput,
        ({ name, form }, secret, mangling, wrongInput) => {
          const inputs = { ...VALID_INPUTS, [wrongInput]: applyMangling(mangling, form(secret), name) };

          expectNoLeak({ inputs, unknownInputs: [], file: null }, secret);
        },
      ),
      PROPERTY_OPTIONS,
    );
  });

  test('no config message leaks a credential from any line of the config file', async () => {
    const anyLineIndex = fc.constantFrom(...VALID_CONFIG_FILE.split('\n').keys());

    await fc.assert(
      fc.property(
        anyCredentialTemplate,
        anyCredential,
        anyMangling,
        anyLineIndex,
        ({ name, form }, secret, mangling, line) => {
          const lines = VALID_CONFIG_FILE.split('\n');
          const key = /^[\s-]*[\w-]+: /.exec(lines[line] ?? '')?.[0] ?? `${name}: `;
          const text = lines.with(line, `${key}${applyMangling(mangling, form(secret), name)}`).join('\n');

          expectNoLeak({ inputs: VALID_INPUTS, unknownInputs: [], file: { path: 'canary.yml', text } }, secret);
        },
      ),
      PROPERTY_OPTIONS,
    );
  });
});
