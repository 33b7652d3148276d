import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { deserialiseState, serialiseReservation, serialiseState } from '../../../../src/adapters/state/saved-group.ts';
import { buildTestRollout } from '../../../fakes/rollout.ts';
import { CHECKOUT_STATE_BOUNDS, SAVED_STATE_HOLDER } from './store-fixture.ts';

const SINGLE_STATE = serialiseState(buildTestRollout({}), SAVED_STATE_HOLDER);

const parseState = (state: object) => deserialiseState(JSON.stringify(state), CHECKOUT_STATE_BOUNDS);

test('a rollout of one Deployment keeps schema version 1', () => {
  expect(JSON.parse(SINGLE_STATE).schemaVersion).toBe(1);
});

test('a reservation names the Deployment that has the state', () => {
  expect(parseState(JSON.parse(serialiseReservation('checkout', 'web')))).toEqual({ kind: 'reserved', owner: 'web' });
});

test.each([
  ['no members', undefined],
  ['members that are cut off', gzipSync(SINGLE_STATE).toString('base64').slice(0, 80)],
  ['one damaged member', gzipSync(`${SINGLE_STATE}\n{"schemaVersion":1}`).toString('base64')],
])('a group with %s is unreadable as a whole', (_, members) => {
  expect(parseState({ schemaVersion: 2, deployment: 'checkout', members }).kind).toBe('unreadable');
});

test.each(['yield-traffic', 'yield-route', 'yield-autoscaler'])(
  "bbafa646's stage %s opens as the update of stable",
  (name) => {
    const state = JSON.parse(SINGLE_STATE);

    expect(parseState({ ...state, phase: 'promoting', stage: { ...state.stage, name } })).toMatchObject({
      rollout: { stage: { name: 'update-stable' } },
    });
  },
);

const saveWithHeaderRegex = (text: string, value: string) => {
  const rollout = buildTestRollout({});
  const headerRouting = { kind: 'header', name: 'x-user', value, pattern: { type: 'regex', text } } as const;
  const target = { ...rollout.plan.target, preview: { headerRouting, pod: null } };
  return JSON.parse(serialiseState({ ...rollout, plan: { ...rollout.plan, target } }, SAVED_STATE_HOLDER));
};

test('a rollout with a header pattern has a schema version that earlier versions refuse', () => {
  const state = saveWithHeaderRegex('qa .+', 'qa a');

  expect(state.schemaVersion).toBe(3);
  const preview = { headerRouting: state.plan.target.preview.cohort, pod: null };
  expect(preview.headerRouting.pattern).toEqual({ type: 'regex', text: 'qa .+' });
  expect(parseState(state)).toMatchObject({ rollout: { plan: { target: { preview } } } });
});

test.each([
  ['.*', 'a'],
  ['a)|(b', 'a'],
  ['.+', "it's"],
])('a state with the regex %s and the example %s is unreadable', (text, value) => {
  expect(parseState(saveWithHeaderRegex(text, value)).kind).toBe('unreadable');
});
