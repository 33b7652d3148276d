// Fills the audit's record from the stack: its watches, the API server's audit log, and the pod farm's request log.
import fs from 'node:fs';
import type { ObjectVersion, RecordedObject, RecordedWrite, RouteVersion, WorldRecord } from '../../audit/record.ts';
import type { FarmRequestLine } from '../stack/farm/request-log.ts';
import { listAndWatchForever } from '../stack/farm/watch.ts';
import { getFarmRequestLogPath } from '../stack/settings.ts';
import type { Stack } from '../stack/stack.ts';
import { type RawAuditEvent, selectWriteEvents, toAuditEvent } from './audit.ts';
import { getArrayAtPath, getNumberAtPath, getStringAtPath } from './json.ts';

const WATCHED_KINDS: Readonly<Record<string, readonly string[]>> = {
  v1: ['Pod', 'Service', 'ConfigMap', 'Secret', 'ServiceAccount', 'PersistentVolumeClaim', 'Event'],
  'apps/v1': ['Deployment', 'StatefulSet', 'DaemonSet'],
  'batch/v1': ['Job', 'CronJob'],
  'autoscaling/v2': ['HorizontalPodAutoscaler'],
  'networking.k8s.io/v1': ['Ingress', 'NetworkPolicy'],
  'rbac.authorization.k8s.io/v1': ['Role', 'RoleBinding'],
  'gateway.networking.k8s.io/v1': ['HTTPRoute', 'GRPCRoute'],
};

const toPlural = (kind: string): string => `${kind.toLowerCase().replace(/y$/, 'ie').replace(/s$/, 'se')}s`;

const KIND_BY_PLURAL = new Map(
  Object.values(WATCHED_KINDS).flatMap((kinds) => kinds.map((kind) => [toPlural(kind), kind])),
);

/** A time by which the API server had stored everything up to a resourceVersion. */
export interface RevisionMark {
  readonly at: number;
  readonly revision: number;
}

interface WatchedVersion extends ObjectVersion {
  readonly revision: number;
}

interface LoggedWrite extends RecordedWrite {
  readonly userAgent: string;
  readonly status: number;
}

interface NamespaceLog {
  readonly objects: WatchedVersion[];
  readonly writes: LoggedWrite[];
  readonly requests: FarmRequestLine[];
}

type StackRecord = Pick<WorldRecord, 'objects' | 'foreignWrites' | 'refusedWrites' | 'routes' | 'requests'>;

export interface StackRecorder {
  /** Returns a namespace's record, and forgets it. */
  take(namespace: string, runs: WorldRecord['runs'], marks: readonly RevisionMark[]): Promise<StackRecord>;
}

type WatchedObject = RecordedObject & { readonly metadata: { readonly uid: string; readonly resourceVersion: string } };

/** Drops what no check reads, because a full run records for hours. Returns null if that is the whole object. */
const trimObject = (object: WatchedObject): RecordedObject | null => {
  const { apiVersion, kind, metadata } = object;
  if (kind === 'Event' && !JSON.stringify(metadata.managedFields).includes('"canary-rollout')) return null;
  if (kind === 'Pod') return { ...object, metadata: { ...metadata, managedFields: [] } };
  return /^(canary-rollout-|sh\.helm\.release\.)/.test(metadata.name) ? { apiVersion, kind, metadata } : object;
};

const watchKind = (stack: Stack, apiVersion: string, kind: string, add: (version: WatchedVersion) => void): void => {
  const known = new Map<string, RecordedObject>();
  const remove = (uid: string, resourceVersion = 'Infinity'): void => {
    const object = known.get(uid);
    if (object !== undefined) add({ at: Date.now(), revision: Number(resourceVersion), object, isDeleted: true });
    known.delete(uid);
  };
  void listAndWatchForever<WatchedObject>(
    stack.kubeconfig,
    `/${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}/${toPlural(kind)}`,
    {
      upsert: (item) => {
        const object = trimObject({ ...item, apiVersion, kind });
        if (object === null) return;
        known.set(item.metadata.uid, object);
        add({ at: Date.now(), revision: Number(item.metadata.resourceVersion), object, isDeleted: false });
      },
      remove,
      keep: (uids) => {
        for (const uid of known.keys()) if (!uids.has(uid)) remove(uid);
      },
    },
    // Some cases stop the API server, and the watch then resumes with a new list.
    () => {},
  );
};

/** Returns a function that passes on the lines which were appended since its last call. It does not block the clients. */
const followFile = (path: string, onLine: (line: string) => void): (() => Promise<void>) => {
  let start = 0;
  let rest = '';
  const readNewLines = async (): Promise<void> => {
    for await (const chunk of fs.createReadStream(path, { start, encoding: 'latin1' })) {
      start += chunk.length;
      const lines = `${rest}${chunk}`.split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) onLine(line);
    }
  };
  let lastRead = Promise.resolve();
  return () => {
    lastRead = lastRead.then(readNewLines);
    return lastRead;
  };
};

const parseLoggedWrite = (line: string): LoggedWrite | null => {
  if (/"verb":"(get|list|watch)"/.test(line)) return null;
  const raw = JSON.parse(line) as RawAuditEvent;
  const [event] = selectWriteEvents([toAuditEvent(raw)]);
  const kind = KIND_BY_PLURAL.get(event?.resource ?? '');
  if (event === undefined || kind === undefined || event.subresource === 'status') return null;
  const { at, name, userAgent, status } = event;
  return { at, kind, namespace: raw.objectRef?.namespace ?? '', name, userAgent, status };
};

/** A watch delivers late on a busy machine, so a version that a mark covers is dated no later than that mark. */
const correctTimes = (objects: readonly WatchedVersion[], marks: readonly RevisionMark[]): readonly ObjectVersion[] =>
  objects
    .map((version) => {
      const covering = marks.filter(({ revision }) => revision >= version.revision);
      return { ...version, at: Math.min(version.at, ...covering.map(({ at }) => at)) };
    })
    .sort((a, b) => a.at - b.at);

const toRouteVersion = ({ at, object, isDeleted }: ObjectVersion): RouteVersion => {
  const { namespace, name } = object.metadata;
  const rules = getArrayAtPath(object, 'spec', 'rules').map((rule) =>
    getArrayAtPath(rule, 'backendRefs')
      .filter(
        (backend) => getStringAtPath(backend, 'kind') === 'Service' && getStringAtPath(backend, 'namespace') === '',
      )
      .map((backend) => ({
        service: `${namespace}/${getStringAtPath(backend, 'name')}`,
        weight: getNumberAtPath(backend, 'weight'),
      })),
  );
  return { at, route: `${object.kind.toLowerCase()}/${namespace}/${name}`, rules: isDeleted ? [] : rules };
};

export const startStackRecorder = (stack: Stack): StackRecorder => {
  const logs = new Map<string, NamespaceLog>();
  const getLog = (namespace = ''): NamespaceLog => {
    const log = logs.get(namespace) ?? { objects: [], writes: [], requests: [] };
    logs.set(namespace, log);
    return log;
  };
  for (const [apiVersion, kinds] of Object.entries(WATCHED_KINDS))
    for (const kind of kinds)
      watchKind(stack, apiVersion, kind, (version) => getLog(version.object.metadata.namespace).objects.push(version));
  const readWrites = followFile(stack.auditLog, (line) => {
    const write = parseLoggedWrite(line);
    if (write !== null) getLog(write.namespace).writes.push(write);
  });
  const readRequests = followFile(getFarmRequestLogPath(stack.folders), (line) => {
    const request = JSON.parse(line) as FarmRequestLine;
    getLog(request.namespace).requests.push(request);
  });

  return {
    take: async (namespace, runs, marks) => {
      await Promise.all([readWrites(), readRequests()]);
      const { writes, requests, ...log } = getLog(namespace);
      logs.delete(namespace);
      const isByProduct = ({ at, userAgent }: LoggedWrite): boolean =>
        userAgent.startsWith('canary-rollout/') ||
        (/^helm/i.test(userAgent) && runs.some(({ startedAt, endedAt }) => at >= startedAt && at <= endedAt));
      const objects = correctTimes(log.objects, marks);
      return {
        objects,
        foreignWrites: writes.filter((write) => !isByProduct(write) && write.status < 300),
        refusedWrites: writes.filter((write) => isByProduct(write) && write.status >= 400 && write.status !== 404),
        routes: objects.filter(({ object }) => /^(HTTP|GRPC)Route$/.test(object.kind)).map(toRouteVersion),
        requests,
      };
    },
  };
};
