import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createSecretMasker } from '../../../../src/config/secrets/masker.ts';
import { readConfigForPostStep } from '../../../../src/front-ends/action/step-inputs.ts';
import { getParsedSpec, loadConfiguration } from '../../../../src/front-ends/bootstrap/configure.ts';
import type { Invocation } from '../../../../src/front-ends/bootstrap/invocation.ts';

const buildInvocation = (values: Readonly<Record<string, string>>): Invocation =>
  ({
    context: { workspace: mkdtempSync(join(tmpdir(), 'post-')) },
    inputs: { values, unknown: [] },
    secrets: createSecretMasker(),
    maskSecrets: () => undefined,
  }) as unknown as Invocation;

const INPUTS_WITH_MISSING_MANIFEST = {
  command: 'run',
  deployment: 'checkout',
  namespace: 'shop',
  route: 'httproute/checkout',
  manifest: 'gone.yml',
};

test('the post step still reads the config if the manifest is gone from the workspace', () => {
  expect(getParsedSpec(loadConfiguration(buildInvocation(INPUTS_WITH_MISSING_MANIFEST)))).toBeNull();
  expect(getParsedSpec(readConfigForPostStep(buildInvocation(INPUTS_WITH_MISSING_MANIFEST)))).toMatchObject({
    deployment: 'checkout',
    namespace: 'shop',
  });
});

test('the post step keeps the `image` input of a valid config', () => {
  const { manifest: _manifest, ...inputs } = INPUTS_WITH_MISSING_MANIFEST;
  const spec = getParsedSpec(readConfigForPostStep(buildInvocation({ ...inputs, image: 'checkout:2' })));

  expect(spec).toMatchObject({ images: [{ image: 'checkout:2' }] });
});
