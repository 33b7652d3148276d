import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { formatFindingWithPosition } from '../../../../src/base/findings/position.ts';
import type { RawConfigText } from '../../../../src/config/create-reader.ts';
import { COMMANDS, isControlCommand } from '../../../../src/config/inputs/commands.ts';
import { INPUTS } from '../../../../src/config/inputs/inputs.ts';
import { parseConfigToSpec } from '../../../../src/config/read.ts';
import { formatWeightInput } from '../../../../src/config/release/weights.ts';
import { listInputSecrets } from '../../../../src/config/secrets/secrets.ts';
import { formatDurationInput, parseDurationInput } from '../../../../src/config/text/durations.ts';
import { anyUnicodeString } from '../../../any-characters.ts';
import { chooseCaseCount } from '../../../case-sampling.ts';
import { TEST_ADAPTER_CATALOG, VALID_CONFIG_FILE, VALID_INPUTS } from '../fixtures.ts';

const PROPERTY_OPTIONS = { seed: 20_261_121, numRuns: chooseCaseCount(200, 1_500) };
/** Fewer runs, for properties that parse a whole config several times. */
const SLOW_PROPERTY_OPTIONS = { ...PROPERTY_OPTIONS, numRuns: chooseCaseCount(100, 500) };

const anyNoise = fc.oneof(
  anyUnicodeString(60),
  fc.string({ unit: fc.constantFrom(...'{}[]():"\'`|>&*!%#-,=~@/\\ \n\tabm059.'.split('')), maxLength: 80 }),
);

/**
 * Generates the valid config file with one span replaced by noise. This yields far more near-valid configs than pure
 * noise does.
 */
const anyDamagedFile = fc
  .tuple(fc.nat(VALID_CONFIG_FILE.length), fc.nat(12), anyNoise)
  .map(
    ([start, length, replacement]) =>
      VALID_CONFIG_FILE.slice(0, start) + replacement + VALID_CONFIG_FILE.slice(start + length),
  );

const anyInputs = fc.dictionary(fc.constantFrom(...INPUTS.map((input) => input.name), 'x'), anyNoise, { maxKeys: 6 });

const anyCommand = fc.constantFrom(...COMMANDS);

const anyRawConfig: fc.Arbitrary<RawConfigText> = fc.record({
  inputs: fc.oneof(
    anyInputs,
    anyInputs.map((inputs) => ({ ...VALID_INPUTS, ...inputs })),
    fc.tuple(anyInputs, anyCommand).map(([inputs, command]) => ({ ...VALID_INPUTS, ...inputs, command })),
  ),
  unknownInputs: fc.array(anyNoise, { maxLength: 2 }),
  file: fc.option(fc.record({ path: fc.constant('canary.yml'), text: fc.oneof(anyNoise, anyDamagedFile) })),
});

describe('arbitrary config text', () => {
  test.each(['constructor', '__proto__'])('no input crashes on `%s`, which every JavaScript object has', (word) => {
    const crashingInputs: string[] = [];
    for (const { name } of INPUTS)
      for (const value of [word, `${word}/web`]) {
        const inputs = { ...VALID_INPUTS, [name]: value };
        try {
          const result = parseConfigToSpec({ inputs, unknownInputs: [], file: null }, TEST_ADAPTER_CATALOG);
          if (/native code|object Object/.test(JSON.stringify(result))) crashingInputs.push(name);
        } catch {
          crashingInputs.push(name);
        }
      }

    expect(crashingInputs).toEqual([]);
  });

  test('any config either parses, or gives one-line errors whose positions are inside the file', async () => {
    await fc.assert(
      fc.property(anyRawConfig, (text) => {
        const result = parseConfigToSpec(text, TEST_ADAPTER_CATALOG);

        if (result.kind !== 'invalid') return;
        expect(result.issues.length).toBeGreaterThan(0);
        const lines = (text.file?.text ?? '').split('\n');
        for (const issue of result.issues) {
          expect(formatFindingWithPosition(issue)).not.toMatch(/[\n\r]/);
          expect(issue.message).not.toBe('');
          if (issue.position.file !== 'canary.yml') continue;
          expect(issue.position.line).toBeGreaterThanOrEqual(1);
          expect(issue.position.line).toBeLessThanOrEqual(lines.length);
          expect(issue.position.column).toBeLessThanOrEqual((lines[(issue.position.line ?? 0) - 1]?.length ?? 0) + 1);
        }
      }),
      PROPERTY_OPTIONS,
    );
  });

  test('listInputSecrets never throws, and never returns a secret shorter than 3 characters', async () => {
    await fc.assert(
      fc.property(anyInputs, (inputs) => {
        for (const secret of listInputSecrets(inputs)) expect(secret.length).toBeGreaterThanOrEqual(3);
      }),
      PROPERTY_OPTIONS,
    );
  });

  test('reports YAML that is nested too deeply for the stack as an error, without throwing', () => {
    for (const opening of ['[', '{a: ', '- ', '? ']) {
      const text = opening.repeat(chooseCaseCount(10_000, 100_000));

      const result = parseConfigToSpec(
        { inputs: { ...VALID_INPUTS, metrics: text }, unknownInputs: [], file: null },
        TEST_ADAPTER_CATALOG,
      );

      expect(result.kind === 'invalid').toBe(true);
    }
  });

  test('rejects a YAML alias bomb with `invalid-yaml`', () => {
    const rows = Array.from({ length: 20 }, (_, index) => `a${index + 1}: &a${index + 1} [${`*a${index},`.repeat(9)}]`);
    const text = ['a0: &a0 [x]', ...rows].join('\n');

    const result = parseConfigToSpec(
      { inputs: VALID_INPUTS, unknownInputs: [], file: { path: 'canary.yml', text } },
      TEST_ADAPTER_CATALOG,
    );

    expect(result.kind === 'invalid' && result.issues.some(({ rule }) => rule === 'invalid-yaml')).toBe(true);
  });
});

describe('arbitrary config text with a valid target in the inputs', () => {
  // `page` is cleared, because `status` is rejected if it cannot write the requested status page.
  const target = { deployment: 'checkout', namespace: 'shop', kubeconfig: 'kube.yml', context: 'production', page: '' };
  const anyConfigWithUrgentCommand = fc.tuple(anyRawConfig, fc.constantFrom('status', 'pause', 'abort', 'sweep'));

  test('config errors never block status, pause, abort or sweep if inputs name the target', async () => {
    await fc.assert(
      fc.property(anyConfigWithUrgentCommand, ([text, command]) => {
        const result = parseConfigToSpec(
          { ...text, inputs: { ...text.inputs, ...target, command } },
          TEST_ADAPTER_CATALOG,
        );

        expect(result.kind === 'control' && result.control).toMatchObject({
          command,
          deployment: 'checkout',
          namespace: 'shop',
        });
      }),
      SLOW_PROPERTY_OPTIONS,
    );
  });

  test('each config error that rejects `promote` becomes a warning for an urgent command', async () => {
    await fc.assert(
      fc.property(anyConfigWithUrgentCommand, ([text, command]) => {
        const urgentResult = parseConfigToSpec(
          { ...text, inputs: { ...text.inputs, ...target, command } },
          TEST_ADAPTER_CATALOG,
        );
        const strictResult = parseConfigToSpec(
          { ...text, inputs: { ...text.inputs, ...target, command: 'promote' } },
          TEST_ADAPTER_CATALOG,
        );

        const downgradedErrors = urgentResult.warnings.filter(({ position }) => position !== undefined);
        expect(strictResult.kind === 'invalid' ? strictResult.issues.length : 0).toBe(downgradedErrors.length);
      }),
      SLOW_PROPERTY_OPTIONS,
    );
  });

  test('returns a Spec for a release command, and a control request for a control command', async () => {
    await fc.assert(
      fc.property(anyCommand, fc.option(anyDamagedFile), (command, file) => {
        const { image, ...others } = { ...VALID_INPUTS, ...target };
        const inputs = { ...others, ...(command === 'rollback' ? {} : { image }), command };

        const result = parseConfigToSpec(
          { inputs, unknownInputs: [], file: file === null ? null : { path: 'canary.yml', text: file } },
          TEST_ADAPTER_CATALOG,
        );

        if (result.kind === 'invalid') expect(file).not.toBeNull();
        else expect(result.kind === 'control').toBe(isControlCommand(command));
      }),
      SLOW_PROPERTY_OPTIONS,
    );
  });
});

describe('valid inputs', () => {
  const weights = fc
    .uniqueArray(fc.integer({ min: 1, max: 1_000 }), { minLength: 1, maxLength: 12 })
    .map((tenths) => tenths.sort((a, b) => a - b).map((tenth) => tenth * 10));
  const separator = fc.constantFrom(',', ', ', '\n', ',\n', ' , ');

  test('weights survive formatting and parsing, with any separator', async () => {
    await fc.assert(
      fc.property(weights, separator, (points, delimiter) => {
        const inputs = { ...VALID_INPUTS, weights: points.map(formatWeightInput).join(delimiter) };

        const result = parseConfigToSpec({ inputs, unknownInputs: [], file: null }, TEST_ADAPTER_CATALOG);

        expect(result.kind === 'release' ? result.spec.steps.map((step) => step.weight) : result).toEqual(points);
      }),
      PROPERTY_OPTIONS,
    );
  });

  test('`until` accepts each configured weight, and no other weight', async () => {
    await fc.assert(
      fc.property(weights, fc.integer({ min: 1, max: 1_000 }), (points, tenth) => {
        const untilWeight = tenth * 10;
        const inputs = {
          ...VALID_INPUTS,
          weights: points.map(formatWeightInput).join(),
          until: formatWeightInput(untilWeight),
        };

        const result = parseConfigToSpec({ inputs, unknownInputs: [], file: null }, TEST_ADAPTER_CATALOG);

        const [first] = points;
        const until = result.kind === 'release' ? result.spec.policy.until : null;
        expect(until).toEqual(points.includes(untilWeight) ? { kind: 'weight', weight: untilWeight } : null);
        const inputsUntilFirstWeight = { ...inputs, until: formatWeightInput(first ?? 0) };
        expect(
          'spec' in
            parseConfigToSpec({ inputs: inputsUntilFirstWeight, unknownInputs: [], file: null }, TEST_ADAPTER_CATALOG),
        ).toBe(true);
      }),
      PROPERTY_OPTIONS,
    );
  });

  test('lower-cases approvers, and removes duplicates', async () => {
    const login = fc.stringMatching(/^[A-Za-z0-9](?:-?[A-Za-z0-9]){0,18}$/);
    const anyLogins = fc.uniqueArray(login, { minLength: 1, maxLength: 8, selector: (name) => name.toLowerCase() });

    await fc.assert(
      fc.property(anyLogins, separator, (logins, delimiter) => {
        const approvers = [...logins, ...logins].join(delimiter);

        const result = parseConfigToSpec(
          { inputs: { ...VALID_INPUTS, approvers }, unknownInputs: [], file: null },
          TEST_ADAPTER_CATALOG,
        );

        const approval = result.kind === 'release' ? result.spec.policy.approval.approvers : result;
        expect(approval).toEqual(logins.map((name) => name.toLowerCase()));
      }),
      PROPERTY_OPTIONS,
    );
  });

  test('durations survive formatting and parsing', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: 120 * 3_600 }), (seconds) => {
        const text = formatDurationInput(seconds * 1_000);

        expect(parseDurationInput(text, 0)).toEqual({ ok: true, value: seconds * 1_000 });
      }),
      PROPERTY_OPTIONS,
    );
  });
});
