import type { FaultProxy } from '../harness/fault-proxy.ts';
import type { NamedFault } from './api-faults.ts';
import type { FaultPhase } from './moments.ts';

export type FaultTarget = 'api' | 'metrics';

/** A fault, with the rollout phase in which it starts and its duration. */
export interface FaultInjection {
  readonly side: FaultTarget;
  readonly fault: NamedFault;
  readonly moment: FaultPhase;
  /**
   * The fault's duration, counted from the first request that it hits, or from its start if the server is down. Null if
   * it lasts until the run ends.
   */
  readonly forMs: number | null;
}

export interface InjectionRecord {
  readonly injection: FaultInjection;
  /** The fault's start time in epoch ms. Null if the fault never started. */
  startedAt: number | null;
  /** Counts the requests that the fault hit. */
  hits(): number;
}

export interface FaultInjector {
  readonly injected: readonly InjectionRecord[];
  /** Starts the faults that are scheduled for this phase. */
  enter(moment: FaultPhase): void;
  /** Ends all faults, so that both servers respond normally. */
  clear(): Promise<void>;
}

/** Creates the injector that applies scheduled faults to a rollout's API server and metrics proxies. */
export const createFaultInjector = (
  injections: readonly FaultInjection[],
  proxies: Readonly<Record<FaultTarget, FaultProxy>>,
): FaultInjector => {
  const timers = new Set<NodeJS.Timeout>();
  const schedule = (ms: number, callback: () => void): void => void timers.add(setTimeout(callback, ms));
  const injected = injections.map((injection, index): InjectionRecord => {
    const name = `${index} ${injection.fault.name}`;
    const { log } = proxies[injection.side];
    const entry: InjectionRecord = {
      injection,
      startedAt: null,
      // Refused connections are not logged, so an outage counts as one hit once it has started.
      hits: () =>
        injection.fault.make(Date.now) === null
          ? Number(entry.startedAt !== null)
          : log.filter(({ rule }) => rule === name).length,
    };
    return entry;
  });
  const startFault = (entry: InjectionRecord, index: number): void => {
    const { side, fault, forMs } = entry.injection;
    const { rules, down, up } = proxies[side];
    const startedAt = Date.now();
    entry.startedAt = startedAt;
    const rule = fault.make(() => startedAt);
    if (rule !== null) {
      rules.push({ ...rule, name: `${index} ${fault.name}`, ...(forMs !== null && { forMs }) });
      return;
    }
    down();
    if (forMs !== null) schedule(forMs, () => void up());
  };
  return {
    injected,
    enter: (moment) => {
      injected.forEach((entry, index) => {
        if (entry.injection.moment === moment && entry.startedAt === null) startFault(entry, index);
      });
    },
    clear: async () => {
      for (const timer of timers) clearTimeout(timer);
      for (const proxy of Object.values(proxies)) {
        proxy.rules.length = 0;
        await proxy.up();
      }
    },
  };
};
