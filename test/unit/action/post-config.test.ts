import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readConfigForPostStep } from '../../../src/action/step-inputs.ts';
import { getParsedSpec, loadConfiguration } from '../../../src/bootstrap/configure.ts';
import type { Invocation } from '../../../src/bootstrap/invocation.ts';

const processWith = (values: Readonly<Record<string, string>>): Invocation =>
  ({
    context: { workspace: mkdtempSync(join(tmpdir(), 'post-')) },
    inputs: { values, unknown: [] },
    mask: () => undefined,
  }) as unknown as Invocation;

const INPUTS = {
  command: 'run',
  deployment: 'checkout',
  namespace: 'shop',
  route: 'httproute/checkout',
  manifest: 'gone.yml',
};

test('the post step can finish a rollout whose manifest is gone from the workspace by then', () => {
  expect(getParsedSpec(loadConfiguration(processWith(INPUTS)))).toBeNull();
  expect(getParsedSpec(readConfigForPostStep(processWith(INPUTS)))).toMatchObject({
    deployment: 'checkout',
    namespace: 'shop',
  });
});

test('what main could read is read as main did', () => {
  const { manifest: _manifest, ...inputs } = INPUTS;
  const spec = getParsedSpec(readConfigForPostStep(processWith({ ...inputs, image: 'checkout:2' })));

  expect(spec).toMatchObject({ images: [{ image: 'checkout:2' }] });
});
