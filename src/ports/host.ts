// What the commands need from a front end: the GitHub Action, or a command line.
import type { Entry } from '../rollout/model/journal.ts';
import type { Run } from '../rollout/model/plan.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import type { ControlSpec, Spec } from '../rollout/model/spec.ts';
import type { Notifier } from './receiver.ts';
import type { Holder } from './state-store.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export interface Log {
  entry(entry: Entry): void;
  /** Outside of the journal. */
  warning(text: string): void;
}

/** What a process leaves for a later one, which finishes the rollout if this one is killed. */
export interface SavedRun {
  readonly target: { readonly namespace: string; readonly deployment: string };
  readonly rolloutId: string;
  readonly holder: string;
  readonly finished: boolean;
}

/** Who gave a command on an open rollout. */
export interface Sender {
  readonly by: string | null;
  /** Distinguishes this command from every other. */
  readonly commandId: string;
  /** null: whichever rollout is open. */
  readonly rolloutId: string | null;
  /** Why the sender may not steer this rollout; null: they may. A comment is bound to its pull request. */
  readonly mayNotSteer: (rollout: Rollout) => string | null;
}

export interface Host {
  readonly log: Log;
  readonly cancelled: AbortSignal;
  readonly files: {
    /** Reads the configuration again, as it is meant for Flagger or Argo Rollouts; null: it is invalid for them. */
    readonly readForController: () => Spec | ControlSpec | null;
    readonly saveRun: (saved: SavedRun) => void;
  };
  readonly identity: {
    readonly run: Run;
    readonly holder: Holder;
    /** The id of a rollout that this process starts or finishes. */
    readonly rolloutId: string;
  };
  readonly reporters: {
    /** After each step and transition. Never awaited. */
    readonly progress: (rollout: Rollout) => void;
    /** Receives every state, for a live view. */
    readonly watch?: (rollout: Rollout) => void;
    /** Reports a release that another process started, where that one would have. false: not all of it arrived. */
    readonly reportOther: (rollout: Rollout) => Promise<boolean>;
    readonly notifier: Notifier | null;
  };
}
