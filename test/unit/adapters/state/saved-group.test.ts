import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { deserialiseState, serialiseReservation, serialiseState } from '../../../../src/adapters/state/saved-group.ts';
import { STATE_VERSION } from '../../../../src/base/stored/rollout.ts';
import { buildTestRollout } from '../../../fakes/rollout.ts';
import { CHECKOUT_STATE_BOUNDS, SAVED_STATE_HOLDER } from './store-fixture.ts';

const SINGLE_STATE = serialiseState(buildTestRollout({}), SAVED_STATE_HOLDER);

const parseState = (state: object) => deserialiseState(JSON.stringify(state), CHECKOUT_STATE_BOUNDS);

test("a rollout of one Deployment is saved with the model's own names and structure", () => {
  expect(JSON.parse(SINGLE_STATE)).toEqual({
    schemaVersion: STATE_VERSION,
    holder: SAVED_STATE_HOLDER,
    ...buildTestRollout({}),
  });
});

test('a reservation names the Deployment that has the state', () => {
  expect(parseState(JSON.parse(serialiseReservation('checkout', 'web')))).toEqual({ kind: 'reserved', owner: 'web' });
});

test.each([
  ['no members', undefined],
  ['members that are cut off', gzipSync(SINGLE_STATE).toString('base64').slice(0, 80)],
  ['one damaged member', gzipSync(`${SINGLE_STATE}\n{"schemaVersion":${STATE_VERSION}}`).toString('base64')],
])('a group with %s is unreadable as a whole', (_, members) => {
  expect(parseState({ schemaVersion: STATE_VERSION, deployment: 'checkout', members }).kind).toBe('unreadable');
});

const saveWithHeaderRegex = (text: string, value: string) => {
  const rollout = buildTestRollout({});
  const headerRouting = { kind: 'header', name: 'x-user', value, pattern: { type: 'regex', text } } as const;
  const target = { ...rollout.plan.target, preview: { headerRouting, pod: null } };
  return JSON.parse(serialiseState({ ...rollout, plan: { ...rollout.plan, target } }, SAVED_STATE_HOLDER));
};

test('a rollout keeps its header pattern', () => {
  const preview = { headerRouting: { pattern: { type: 'regex', text: 'qa .+' } } };

  expect(parseState(saveWithHeaderRegex('qa .+', 'qa a'))).toMatchObject({
    rollout: { plan: { target: { preview } } },
  });
});

test.each([
  ['.*', 'a'],
  ['a)|(b', 'a'],
  ['.+', "it's"],
])('a state with the regex %s and the example %s is unreadable', (text, value) => {
  expect(parseState(saveWithHeaderRegex(text, value)).kind).toBe('unreadable');
});
