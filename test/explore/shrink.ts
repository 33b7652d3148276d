import type { Judged } from './judge.ts';
import { type Happening, PLAIN, QUICK_MS, type Schedule } from './schedule.ts';

type Ask = (schedule: Schedule) => Promise<Judged>;

const simplerHappening = (one: Happening): readonly Happening[] => {
  const { act } = one;
  return [
    ...(one.afterMs > 0 ? [{ ...one, afterMs: 0 }] : []),
    ...(one.afterMs > 500 ? [{ ...one, afterMs: Math.round(one.afterMs / 2) }] : []),
    ...(act.kind === 'trouble' && act.forMs > 500
      ? [{ ...one, act: { ...act, forMs: Math.round(act.forMs / 2) } }]
      : []),
    ...(act.kind === 'command' && act.by !== 'annotation'
      ? [{ ...one, act: { ...act, by: 'annotation' as const } }]
      : []),
  ];
};

/** Each a little shorter or plainer, the greatest step first. Pure. */
export const simplerThan = (schedule: Schedule): readonly Schedule[] => {
  const { happenings, shape, latency } = schedule;
  const { whole, ...alone } = shape;
  const without = happenings.map((_, index) => happenings.filter((__, other) => other !== index));
  const changed = happenings.flatMap((one, index) =>
    simplerHappening(one).map((simpler) => happenings.map((other, at) => (at === index ? simpler : other))),
  );
  const plainer = (Object.keys(PLAIN) as (keyof typeof PLAIN)[])
    // A selector and its weights are valid only together.
    .filter((part) => shape.route !== 'selector' || (part !== 'route' && part !== 'weights'))
    .filter((part) => JSON.stringify(shape[part]) !== JSON.stringify(PLAIN[part]))
    .map((part) => ({ ...schedule, shape: { ...shape, [part]: PLAIN[part] } }));
  return [
    ...without.map((left) => ({ ...schedule, happenings: left })),
    ...(latency.spikes > 0 ? [{ ...schedule, latency: { ...latency, spikes: 0 } }] : []),
    ...(schedule.confirmsMs > QUICK_MS ? [{ ...schedule, confirmsMs: QUICK_MS }] : []),
    ...plainer,
    ...(whole === undefined ? [] : [{ ...schedule, shape: alone }]),
    ...(latency.usualMs > 1 ? [{ ...schedule, latency: { ...latency, usualMs: 1 } }] : []),
    ...changed.map((left) => ({ ...schedule, happenings: left })),
  ];
};

/** The shortest schedule found that breaks the same promise, with at most so many releases. */
export const shrink = async (ask: Ask, failing: Judged, says: string, tries: number): Promise<Judged> => {
  let [shortest, left] = [failing, tries];
  for (let isShorter = true; isShorter; ) {
    isShorter = false;
    for (const simpler of simplerThan(shortest.schedule)) {
      if (left === 0) return shortest;
      left -= 1;
      const judged = await ask(simpler);
      if (!judged.broken.some((one) => one.says === says)) continue;
      shortest = judged;
      isShorter = true;
      break;
    }
  }
  return shortest;
};
