// The building blocks of the realistic application's scenarios.
import type { Request, Response, Scenario } from './scenario.ts';

export type Change = NonNullable<Scenario['change']>;
type Condition = (response: Response, request: Request) => boolean;
export type Effect = (response: Response) => Partial<Response>;
type Settings = Omit<Scenario, 'name' | 'expect'>;

/** Applies `effect` to the new version's requests that meet the condition, and counts them as harmed. */
export const injectFault =
  (condition: Condition, effect: Effect): Change =>
  (response, request) =>
    request.isNew && condition(response, request) ? { ...effect(response), harmed: true } : null;
export const matchEveryRequest: Condition = () => true;
export const matchShareOfRequests =
  (share: number): Condition =>
  (_, { random }) =>
    random() < share;
export const isCheckoutRequest: Condition = ({ route }) => route === '/checkout';
export const respondWithStatus =
  (code: number): Effect =>
  () => ({ code, ms: 3 });
export const failWith500: Effect = () => ({ code: 500 });
export const slowDownBy =
  (factor: number): Effect =>
  ({ ms }) => ({ ms: ms * factor });

export const buildGoodRelease = (name: string, settings: Settings = {}): Scenario => ({
  name,
  expect: 'promoted',
  ...settings,
});
export const buildUndecidableRelease = (name: string, settings: Settings): Scenario => ({
  name,
  expect: 'limit',
  ...settings,
});
export const buildBadRelease = (name: string, change: Change, settings: Settings = {}): Scenario => ({
  name,
  expect: 'rolled-back',
  change,
  ...settings,
});

/** Makes a new pod four times as slow at first. The extra latency decays to about a third every `seconds`. */
export const simulateColdStart =
  (seconds: number): Change =>
  ({ ms }, { isNew, busySeconds }) =>
    isNew ? { ms: ms * (1 + 3 * Math.exp(-busySeconds / seconds)) } : null;

/** Makes a fresh pod of either version three times as slow at first. The extra latency decays with its requests. */
export const warmUpByRequests =
  (requests: number): Change =>
  ({ ms }, { isFresh, served }) =>
    isFresh ? { ms: ms * (1 + 2 * Math.exp(-served / requests)) } : null;

export const fillLocalCache: Change = ({ ms }, { isFresh, served, random }) =>
  isFresh && random() < Math.exp(-served / 300) ? { ms: ms + 200 } : null;
export const failFirstRequests: Change = (_, { isFresh, served }) => (isFresh && served < 3 ? { code: 503 } : null);
export const failWithFlappingDependency: Change = (_, { age, random }) =>
  age % 170 < 15 && random() < 0.3 ? { code: 503, ms: 1000 } : null;

/** Applies the second change to the result of the first. */
export const chainChanges =
  (first: Change, second: Change): Change =>
  (response, request) => {
    const changed = { ...response, ...first(response, request) };
    return { ...changed, ...second(changed, request) };
  };
