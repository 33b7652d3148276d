// The test world's own record of a test, from which the audit judges the product. All times are in epoch ms.

export interface RecordedObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly uid?: string;
    readonly deletionTimestamp?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly ownerReferences?: readonly { readonly kind: string; readonly name: string }[];
    readonly managedFields?: readonly unknown[];
  };
  readonly spec?: unknown;
  readonly status?: unknown;
}

/** An object as the API server stored it from a time on. */
export interface ObjectVersion {
  readonly at: number;
  readonly object: RecordedObject;
  readonly isDeleted: boolean;
}

export interface RecordedWrite {
  readonly at: number;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

/** The backends of each rule of a route, from a time on. A deleted route has no rules. */
export interface RouteVersion {
  readonly at: number;
  /** `KIND/NAMESPACE/NAME`, with the kind in lower case. */
  readonly route: string;
  /** `service` is `NAMESPACE/NAME`. `subset` has the pod labels to which a backend is limited. */
  readonly rules: readonly (readonly {
    readonly service: string;
    readonly subset?: Readonly<Record<string, string>> | null;
    readonly weight: number;
  }[])[];
}

/** A request that a client sent, and the response that it got. */
export interface RecordedRequest {
  readonly at: number;
  /** The pod that got the request, or null if none did. */
  readonly pod: string | null;
  /** The HTTP status. It is 0 or less if there was no complete response. */
  readonly code: number;
  readonly latencyMs: number;
  /** Set for a probe, a mirrored request or generated load. A metric may count it, although no user sent it. */
  readonly isSynthetic?: true;
  /** Set if this client would fare the same on either version, as a bot does that asks for missing pages. */
  readonly isCausedByClient?: true;
  /** Set if the world knows that the release made this response worse. Only a simulated app knows that. */
  readonly isCausedByRelease?: true;
}

/** A finished step of the action, together with its post step. */
export interface RecordedRun {
  readonly inputs: Readonly<Record<string, string>>;
  readonly startedAt: number;
  readonly endedAt: number;
  readonly log: readonly { readonly at: number; readonly text: string }[];
  readonly outputs: Readonly<Record<string, string>>;
  readonly summary: string;
  /** All that the run printed or wrote to a file, before the runner's masks apply. */
  readonly unmaskedText: string;
}

export interface WorldRecord {
  readonly runs: readonly RecordedRun[];
  /** In order of time. */
  readonly objects: readonly ObjectVersion[];
  /** The changes that the test or a controller made, other than to a status. The product does not answer for them. */
  readonly foreignWrites: readonly RecordedWrite[];
  /** The product's writes that the API server refused or never answered. */
  readonly refusedWrites: readonly RecordedWrite[];
  /** In order of time. A route of a kind that the world does not serve is missing. */
  readonly routes: readonly RouteVersion[];
  /** Every request that reached the app. Empty if the world did not record them all. */
  readonly requests: readonly RecordedRequest[];
  /**
   * Set if a real proxy's metrics may be in use. A proxy also counts requests that no pod got, and adds its own latency,
   * so `requests` then gives only shares and lower bounds.
   */
  readonly mayCountAtProxy?: boolean;
  /** The texts that the product sent to GitHub and to other receivers. */
  readonly published: readonly { readonly where: string; readonly text: string }[];
  /** The credentials that the world gave to the product. */
  readonly credentials: readonly string[];
  readonly scrapeIntervalMs: number;
  /** The longest time by which a time in this record can be off, or traffic can lag behind a route. */
  readonly lagMs: number;
}
