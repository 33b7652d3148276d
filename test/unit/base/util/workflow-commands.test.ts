import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { escapeWorkflowCommands, toLogSafeJson } from '../../../../src/base/util/workflow-commands.ts';

const anyHostileText = fc.string({ unit: fc.constantFrom(...'#[:\n \t\\"a'), maxLength: 30 });

test('no line of an escaped text is a workflow command', () =>
  fc.assert(fc.property(anyHostileText, (text) => !/##\[|^\s*::/m.test(escapeWorkflowCommands(text)))));

test('JSON parses to the same value after its workflow commands are escaped', () =>
  fc.assert(
    fc.property(anyHostileText, (text) => {
      expect(JSON.parse(escapeWorkflowCommands(toLogSafeJson({ text }, 2)))).toEqual({ text });
    }),
  ));
