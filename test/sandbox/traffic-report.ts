/** A user's request and its outcome. */
export interface TrafficRecord {
  readonly at: number;
  /** `NAMESPACE/NAME` of the Service that the router picked, or empty if it picked none. */
  readonly service: string;
  readonly pod: string | null;
  readonly version: string | null;
  readonly code: number;
  readonly latencyMs: number;
  /** The index of the client that sent the request, among the stream's `clients`. */
  readonly client?: number;
  /** The reason why no pod responded, or null if one did. A lost request is the routing's fault, not the version's. */
  readonly lost: 'no-route' | 'no-backend' | 'no-service' | 'no-endpoints' | 'refused' | null;
}

/** Lists the versions that served each client, in order and without consecutive repeats. */
export const versionsByClient = (records: readonly TrafficRecord[]): ReadonlyMap<number, readonly string[]> => {
  const clients = new Map<number, readonly string[]>();
  for (const { client, version } of records) {
    if (client === undefined || version === null) continue;
    const versions = clients.get(client) ?? [];
    if (versions.at(-1) !== version) clients.set(client, [...versions, version]);
  }
  return clients;
};

export interface VersionTraffic {
  readonly requests: number;
  readonly failures: number;
  readonly firstAt: number;
  readonly lastAt: number;
  readonly pods: readonly string[];
}

export interface TrafficReport {
  readonly sent: number;
  /** The number of requests to which no pod responded. `lostBy` counts them by reason. */
  readonly lost: number;
  readonly lostBy: Readonly<Record<string, number>>;
  readonly versions: Readonly<Record<string, VersionTraffic>>;
  /**
   * The responses by version for each second since the first request. Requests without a response count under `lost`.
   */
  readonly timeline: readonly Readonly<Record<string, number>>[];
}

const incrementCount = (counts: Record<string, number>, key: string): void => {
  counts[key] = (counts[key] ?? 0) + 1;
};

const summariseVersionTraffic = (records: readonly TrafficRecord[]): VersionTraffic => ({
  requests: records.length,
  failures: records.filter(({ code }) => code >= 500).length,
  firstAt: records[0]?.at ?? 0,
  lastAt: records.at(-1)?.at ?? 0,
  pods: [...new Set(records.flatMap(({ pod }) => pod ?? []))],
});

export const buildTrafficReport = (records: readonly TrafficRecord[]): TrafficReport => {
  const lostBy: Record<string, number> = {};
  const timeline: Record<string, number>[] = [];
  const byVersion = new Map<string, TrafficRecord[]>();
  const startedAt = records[0]?.at ?? 0;
  for (const record of records) {
    if (record.lost !== null) incrementCount(lostBy, record.lost);
    if (record.version !== null) {
      const versionRecords = byVersion.get(record.version) ?? [];
      versionRecords.push(record);
      byVersion.set(record.version, versionRecords);
    }
    const second = Math.floor((record.at - startedAt) / 1000);
    const slot = timeline[second] ?? {};
    timeline[second] = slot;
    incrementCount(slot, record.version ?? 'lost');
  }
  return {
    sent: records.length,
    lost: records.filter(({ lost }) => lost !== null).length,
    lostBy,
    versions: Object.fromEntries(
      [...byVersion].map(([version, versionRecords]) => [version, summariseVersionTraffic(versionRecords)]),
    ),
    timeline: Array.from(timeline, (slot) => slot ?? {}),
  };
};

/** Returns this version's share of the responses in [from, to), or null if there were none. */
export const computeVersionShare = (
  records: readonly TrafficRecord[],
  version: string,
  from: number,
  to: number,
): number | null => {
  const answered = records.filter(({ at, version: servedBy }) => at >= from && at < to && servedBy !== null);
  return answered.length === 0
    ? null
    : answered.filter(({ version: servedBy }) => servedBy === version).length / answered.length;
};
