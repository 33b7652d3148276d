// Plays whole histories of releases, edits, kills and rollbacks, each in its own namespace. See ../README.md.
import type { SuiteContext } from '../../../harness/shop.ts';
import type { E2eSuite } from '../../../harness/suite.ts';
import { createDice } from '../../manifests/dice.ts';
import { drawHistory } from './draw.ts';
import { describeHistory, type History } from './history.ts';
import { playHistory } from './play.ts';
import { installSharedObjects, openTeam } from './team.ts';
import { WRITTEN_HISTORIES } from './written.ts';

/** A history waits for most of its time, so this many keep two cores busy. */
const MAX_CONCURRENT_HISTORIES = 8;
const SHORT_FORM_SEEDS = '1-4';
const FULL_FORM_SEED_COUNT = 40;

/** A selector is a seed, a range of seeds, `written`, or the start of a written history's name. */
const selectHistories = (selector: string): readonly History[] => {
  const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(selector) ?? [];
  if (first === undefined)
    return WRITTEN_HISTORIES.filter(({ name }) => selector === 'written' || name.startsWith(selector));
  return Array.from({ length: Number(last) - Number(first) + 1 }, (_, index) => drawHistory(Number(first) + index));
};

const listSelectors = ({ only, full, seed }: SuiteContext): readonly string[] => {
  if (only.length > 0) return only;
  if (!full) return [SHORT_FORM_SEEDS];
  const first = createDice('histories', seed).between(1, 1_000_000);
  return ['written', `${first}-${first + FULL_FORM_SEED_COUNT - 1}`];
};

/** Returns the events that the history checked. */
const runHistory = async (context: SuiteContext, history: History): Promise<readonly string[]> => {
  const { claims } = context;
  const startedAt = Date.now();
  const team = await openTeam(context, history);
  const { failure, events } = await playHistory(team, history).finally(team.close);
  const description = `history ${history.name} (${history.tool})`;
  if (failure === null) {
    claims.claim(description, true, `${events.join(', ')} in ${Math.round((Date.now() - startedAt) / 1000)} s`);
    return events;
  }
  claims.claim(description, false, `step ${failure.step} went wrong`);
  const steps = [...describeHistory(history), `${history.steps.length + 1}. a final deploy with ${history.tool}`];
  const lines = [
    ...steps.slice(0, failure.step + 1),
    ...failure.problems.map((problem) => `✗ ${problem}`),
    `logs: ${team.logFolder}`,
    `replay: npm run e2e -- histories --only ${history.name}`,
  ];
  claims.print(lines.map((line) => `        ${line}`).join('\n'));
  return events;
};

export const historiesSuite: E2eSuite = {
  name: 'histories',
  title: 'after a rollback or a rejected release, the cluster equals its snapshot from before that release',
  runsAlone: true,
  needsHelm: true,
  run: async (context) => {
    const queue = [
      ...new Map(
        listSelectors(context)
          .flatMap(selectHistories)
          .map((one) => [one.name, one]),
      ).values(),
    ];
    await installSharedObjects(context);
    const totals: Record<string, number> = { history: queue.length };
    const runWorker = async (): Promise<void> => {
      for (let history = queue.shift(); history !== undefined; history = queue.shift()) {
        const { name } = history;
        const events = await runHistory(context, history).catch((error: unknown) => {
          context.claims.claim(`history ${name} is set up without an exception`, false, String(error));
          return [];
        });
        for (const event of events) totals[event] = (totals[event] ?? 0) + 1;
      }
    };
    await Promise.all(Array.from({ length: MAX_CONCURRENT_HISTORIES }, runWorker));
    context.claims.note('played', totals);
  },
};
