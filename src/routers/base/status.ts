import type { Verification } from '../../rollout/model/traffic.ts';
import { type Fields, textOf } from '../../util/shape.ts';

const QUOTED_LIMIT = 200;

/** Controllers quote what others wrote, so that what they say is cut. */
export const shortened = (text: string, limit: number = QUOTED_LIMIT): string =>
  text.length > limit ? `${text.slice(0, limit - 1)}…` : text;

/** `NoMatchingListener: no listener matches`: what a controller says in a condition, or in a status without any. */
export const complaint = ({ reason, message }: Fields): string =>
  shortened([textOf(reason), textOf(message)].filter((part) => part).join(': '));

/** A pending route takes precedence over routes that are already confirmed. */
export const leastSure = (verdicts: readonly Verification[]): Verification | undefined =>
  verdicts.find(({ kind }) => kind === 'refused') ??
  verdicts.find((verdict) => verdict.kind === 'pending' && verdict.taken !== true) ??
  verdicts.find(({ kind }) => kind === 'pending') ??
  verdicts[0];
