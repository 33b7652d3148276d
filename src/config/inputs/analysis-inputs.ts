import { MODES, ODDS } from '../metrics/analysis.ts';
import { type InputDefinition, input } from './input-definition.ts';

/** How evidence becomes a verdict. */
export const ANALYSIS_INPUTS: readonly InputDefinition[] = [
  input({
    name: 'odds',
    default: 'balanced',
    allowed: ODDS,
    meaning:
      'how sure a judgement on evidence must be: the canary is rolled back when it is 100 (`strict`), 30 (`balanced`) or 20 (`fast`) times likelier that it is worse than stable, and a weight is held from 10, 5 or 5 times on',
  }),
  input({
    name: 'require-evidence',
    meaning:
      'before it is promoted, the canary must be shown, at 95 %, not to fail so many times as often as stable: a multiple such as `3x`, from `1.1x` to `100x`',
  }),
  input({
    name: 'ignore-first',
    default: '0s',
    meaning: 'how long what a new pod counts is not judged, from when it is first seen: for pods that start cold',
  }),
  input({
    name: 'min-requests',
    default: '20',
    meaning:
      'user requests that the canary must have had in a step before the step ends; unless it is set, a step with too little traffic moves on, and the rollout as a whole needs so many',
  }),
  input({
    name: 'mode',
    default: 'decide',
    allowed: MODES,
    meaning:
      '`decide`, or `dry-run`: every metric is judged and reported, and none rolls the canary back; what else goes wrong still does',
  }),
];
