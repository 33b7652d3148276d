// Follows one container's log, and returns each line once.
//
// The kubelet takes the last `tailLines` of the current file, drops those before `sinceSeconds`, and stops at
// `limitBytes`. It never reads a rotated file (k8s.io/cri-client 0.36.1, `ReadLogs` in pkg/logs/logs.go).

import { MAX_RECENT_LOG_BYTES } from '../../../base/calls/response-limits.ts';
import { type KubeObject, POD } from '../../../base/kube/objects.ts';
import { listContainerStatuses } from '../../../base/kube/pods.ts';
import { createObjectRef } from '../../../base/kube/refs.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import { type Ms, ok, problem, type Result } from '../../../base/util/units.ts';
import { type LogLine, splitOffTimestamp } from '../../../core/analysis/logs.ts';

export const MAX_TAIL_LINES = 10_000;
/** Consecutive reads overlap by at least this much, because a request takes time to reach the kubelet. */
const OVERLAP_MS: Ms = 2_000;
/** After a read with this many new lines, the next one should begin with some of them. */
const MIN_LINES_TO_EXPECT_OVERLAP = 20;

export interface LogReaderOptions {
  readonly cluster: Pick<Cluster, 'list' | 'readLogs'>;
  readonly clock: Pick<Clock, 'now'>;
}

export interface TailLine extends LogLine {
  /** The line as the kubelet returned it, with its timestamp. */
  readonly raw: string;
}

export interface NewLines {
  /** The lines' times are by this run's clock. */
  readonly lines: readonly TailLine[];
  /** A limit or a restart has cut off lines up to this time. It is 0 if none are missing. */
  readonly lostUntil: Ms;
  /** True if the kubelet has rotated the file, and with it the first lines since the last read. */
  readonly isRotated: boolean;
}

export interface LogTail {
  /** Returns the lines that follow the last successful read, but none from before `since`. */
  read(pod: KubeObject, since: Ms, signal: AbortSignal): Promise<Result<NewLines, string>>;
}

interface LogResponse {
  readonly lines: readonly TailLine[];
  readonly lacksOldest: boolean;
  readonly lacksNewest: boolean;
}

const parseLogResponse = (log: string, maxLines: number): LogResponse | null => {
  // The text after the last line break is empty, or a line that is cut off or still being written.
  const rawLines = log.split('\n').slice(0, -1);
  const lines = rawLines.map((raw) => ({ ...splitOffTimestamp(raw), raw })).filter(({ at }) => at > 0);
  if (lines.length === 0 && rawLines.length > 0) return null;
  const lacksNewest = Buffer.byteLength(log) >= MAX_RECENT_LOG_BYTES;
  return { lines, lacksOldest: rawLines.length >= maxLines, lacksNewest };
};

export const findContainerStatus = (pod: KubeObject, container: string) =>
  listContainerStatuses(pod).find(({ name }) => name === container);

export const createLogTail = ({ cluster, clock }: LogReaderOptions, container: string): LogTail => {
  let last: { readonly readAt: Ms; readonly restarts: number; readonly lineCount: number } | null = null;
  let cursor: TailLine | undefined;
  /** How far the node's clock is known to be ahead of this run's. */
  let clockOffsetMs = 0;

  /** The position decides, because the timestamps of stdout and stderr are not in order. */
  const selectNewLines = (lines: readonly TailLine[]): readonly TailLine[] => {
    const index = lines.findLastIndex(({ raw }) => raw === cursor?.raw);
    return index >= 0 ? lines.slice(index + 1) : lines.filter(({ at }) => at > (cursor?.at ?? 0));
  };

  return {
    read: async (pod, since, signal) => {
      const { name, namespace = '' } = pod.metadata;
      const readAt = clock.now();
      const seconds = Math.ceil((readAt - Math.max(since, last?.readAt ?? 0) + OVERLAP_MS) / 1_000);
      const windowStart = readAt - 1_000 * seconds;
      const fetchLines = async (maxLines: number, isPrevious = false): Promise<Result<LogResponse, string>> => {
        const ref = createObjectRef(POD, namespace, name);
        const log = await cluster.readLogs(ref, container, maxLines, isPrevious, signal, seconds);
        if (log.kind !== 'ok') return problem(`cannot read the log of pod ${name}: ${log.message}`);
        const response = parseLogResponse(log.value, maxLines);
        return response === null ? problem(`the kubelet returned no log for pod ${name}`) : ok(response);
      };

      let result = await fetchLines(MAX_TAIL_LINES);
      // A first read should end in the present, so it asks again for as many lines as fit.
      if (last === null && result.ok && result.value.lacksNewest)
        result = await fetchLines(Math.ceil(0.8 * result.value.lines.length) || 1);
      if (!result.ok) return result;
      const { lines, lacksOldest, lacksNewest } = result.value;
      const restarts = findContainerStatus(pod, container)?.restartCount ?? 0;
      const newRestarts = restarts - (last?.restarts ?? restarts);
      const previous = newRestarts > 0 ? await fetchLines(MAX_TAIL_LINES, true) : null;
      // While a container waits to restart, its previous and current logs are the same.
      const firstAt = lines[0]?.at ?? Number.POSITIVE_INFINITY;
      const allLines = [...(previous?.ok ? previous.value.lines.filter(({ at }) => at < firstAt) : []), ...lines];

      const [oldest, newest] = [allLines[0], allLines.at(-1)];
      if (oldest !== undefined && newest !== undefined)
        clockOffsetMs = Math.max(Math.min(clockOffsetMs, oldest.at - windowStart), newest.at - clock.now());
      const expectsOverlap =
        (last?.lineCount ?? 0) >= MIN_LINES_TO_EXPECT_OVERLAP &&
        (cursor?.at ?? 0) - clockOffsetMs > windowStart + OVERLAP_MS / 2;
      const newLines = selectNewLines(allLines);
      const hasOverlap = newLines.length < allLines.length;
      const lacksStart = lacksOldest || newRestarts > 1 || previous?.ok === false;
      let lostUntil = last !== null && last.readAt < since ? since : 0;
      if (lacksStart && !hasOverlap) lostUntil = oldest === undefined ? readAt : oldest.at - clockOffsetMs;
      if (lacksNewest) lostUntil = readAt;

      cursor = newLines.at(-1) ?? cursor;
      last = { readAt, restarts, lineCount: newLines.length };
      const placedLines = newLines.map((line) => ({ ...line, at: line.at - clockOffsetMs }));
      return ok({ lines: placedLines, lostUntil, isRotated: expectsOverlap && !hasOverlap });
    },
  };
};
