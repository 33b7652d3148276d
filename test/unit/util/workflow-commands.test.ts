import fc from 'fast-check';
import { expect, test } from 'vitest';
import { escapeWorkflowCommands, toLogSafeJson } from '../../../src/util/workflow-commands.ts';

const TEXTS = fc.string({ unit: fc.constantFrom(...'#[:\n \t\\"a'), maxLength: 30 });

test('no line of a defused text is a workflow command', () =>
  fc.assert(fc.property(TEXTS, (text) => !/##\[|^\s*::/m.test(escapeWorkflowCommands(text)))));

test('defused JSON parses to the same value', () =>
  fc.assert(
    fc.property(TEXTS, (text) => {
      expect(JSON.parse(escapeWorkflowCommands(toLogSafeJson({ text }, 2)))).toEqual({ text });
    }),
  ));
