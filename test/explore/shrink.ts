import type { ScheduleResult } from './check-schedule.ts';
import { BASIC_RELEASE_SHAPE, FAST_CONFIRMATION_MS, type Schedule, type ScheduledEvent } from './schedule.ts';

type ScheduleRunner = (schedule: Schedule) => Promise<ScheduleResult>;

const listSimplerEvents = (event: ScheduledEvent): readonly ScheduledEvent[] => {
  const { action } = event;
  return [
    ...(event.afterMs > 0 ? [{ ...event, afterMs: 0 }] : []),
    ...(event.afterMs > 500 ? [{ ...event, afterMs: Math.round(event.afterMs / 2) }] : []),
    ...(action.kind === 'trouble' && action.forMs > 500
      ? [{ ...event, action: { ...action, forMs: Math.round(action.forMs / 2) } }]
      : []),
    ...(action.kind === 'command' && action.by !== 'annotation'
      ? [{ ...event, action: { ...action, by: 'annotation' as const } }]
      : []),
  ];
};

/** Lists the schedules that are one step simpler than this one, with the biggest simplifications first. */
export const listSimplerSchedules = (schedule: Schedule): readonly Schedule[] => {
  const { events, shape, latency } = schedule;
  const { hasSecondService, ...shapeWithOneService } = shape;
  const { whole, ...shapeWithoutWhole } = shapeWithOneService;
  const withOneEventRemoved = events.map((_, index) => events.filter((__, other) => other !== index));
  const withOneEventSimplified = events.flatMap((event, index) =>
    listSimplerEvents(event).map((simpler) => events.map((other, at) => (at === index ? simpler : other))),
  );
  const withOneOptionReset = (Object.keys(BASIC_RELEASE_SHAPE) as (keyof typeof BASIC_RELEASE_SHAPE)[])
    // A selector switch is only valid with its own weights, so neither is reset alone.
    .filter((part) => shape.route !== 'selector' || (part !== 'route' && part !== 'weights'))
    .filter((part) => JSON.stringify(shape[part]) !== JSON.stringify(BASIC_RELEASE_SHAPE[part]))
    .map((part) => ({ ...schedule, shape: { ...shape, [part]: BASIC_RELEASE_SHAPE[part] } }));
  return [
    ...withOneEventRemoved.map((simpler) => ({ ...schedule, events: simpler })),
    ...(latency.spikes > 0 ? [{ ...schedule, latency: { ...latency, spikes: 0 } }] : []),
    ...(schedule.confirmsMs > FAST_CONFIRMATION_MS ? [{ ...schedule, confirmsMs: FAST_CONFIRMATION_MS }] : []),
    ...withOneOptionReset,
    ...(whole === undefined ? [] : [{ ...schedule, shape: shapeWithoutWhole }]),
    ...(hasSecondService ? [{ ...schedule, shape: shapeWithOneService }] : []),
    ...(latency.usualMs > 1 ? [{ ...schedule, latency: { ...latency, usualMs: 1 } }] : []),
    ...withOneEventSimplified.map((simpler) => ({ ...schedule, events: simpler })),
  ];
};

/** Returns the simplest schedule found that violates the same invariant, after at most `maxAttempts` releases. */
export const shrinkSchedule = async (
  runSchedule: ScheduleRunner,
  failing: ScheduleResult,
  invariantName: string,
  maxAttempts: number,
): Promise<ScheduleResult> => {
  let [shortest, remainingAttempts] = [failing, maxAttempts];
  for (let isShorter = true; isShorter;) {
    isShorter = false;
    for (const simpler of listSimplerSchedules(shortest.schedule)) {
      if (remainingAttempts === 0) return shortest;
      remainingAttempts -= 1;
      const result = await runSchedule(simpler);
      if (!result.violations.some((violation) => violation.description === invariantName)) continue;
      shortest = result;
      isShorter = true;
      break;
    }
  }
  return shortest;
};
