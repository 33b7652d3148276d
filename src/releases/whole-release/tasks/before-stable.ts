// Tasks that write single fields which must change together with stable's pods, ahead of the rest of their objects.

import { type KubeObject, SERVICE, type WriteRequest, withSpecFields } from '../../../base/kube/objects.ts';
import { createObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import {
  getTargetPort,
  isSameServicePort,
  listRetargetedPorts,
  type PortChange,
  servicePortSchema,
} from '../../../base/model/service-ports.ts';
import { asRecord, asRecordArray, toJson, type UnknownRecord } from '../../../base/util/shape.ts';
import { buildMergePatchRequest } from '../objects/apply.ts';
import { threeWayMerge } from '../objects/merge.ts';
import { formatObjectName } from '../plan/compare.ts';
import { findObjectByRef, loadInstalledObjects, loadReleaseObject } from './release-files.ts';
import type { Task } from './result.ts';
import { buildTaskKey, type TaskContext, writeWithRetry } from './task.ts';

export const withRetargetedPorts = (
  service: KubeObject,
  change: PortChange,
  step: 'promote' | 'revert',
): KubeObject => {
  const wantedPorts = step === 'promote' ? listRetargetedPorts(change) : change.before;
  const retargetPort = (port: UnknownRecord): UnknownRecord => {
    const wanted = wantedPorts.find((candidate) => isSameServicePort(candidate, servicePortSchema.parse(port)));
    return wanted === undefined
      ? port
      : { ...port, targetPort: getTargetPort(wanted), appProtocol: wanted.appProtocol };
  };
  return withSpecFields(service, {
    ports: toJson(asRecordArray(asRecord(service['spec'])['ports']).map(retargetPort)),
  });
};

/** Points stable's Service at the ports of the new version, or back at those of the old one. */
export const buildRetargetServiceTask = (
  context: TaskContext,
  change: PortChange,
  step: 'promote' | 'revert',
): Task => {
  const ref = createObjectRef(SERVICE, context.stable.namespace, change.service);
  const buildPatch = (live: KubeObject | null): WriteRequest | null =>
    live && buildMergePatchRequest(ref, live, withRetargetedPorts(live, change, step));
  return {
    key: buildTaskKey(`${step}-ports`, ref),
    title: `set the target ports of Service ${ref.name}`,
    run: () => writeWithRetry(context, ref, buildPatch, `Set the target ports of ${formatObjectName(ref)}`),
  };
};

/**
 * Gives stable the chart's update strategy, under which Helm would have replaced its pods. This fails in a job that
 * lacks the chart, which could not run Helm afterwards.
 */
export const buildSetChartStrategyTask = (context: TaskContext, ref: ObjectRef): Task => ({
  key: buildTaskKey('strategy', ref),
  run: async () => {
    const desired = await loadReleaseObject(context, ref);
    if (!desired.ok) return desired.problem;
    const installed = findObjectByRef(await loadInstalledObjects(context), ref, ref.namespace);
    return writeWithRetry(context, ref, (live) => {
      if (live === null) return null;
      const { strategy = {} } = asRecord(threeWayMerge(installed ?? {}, desired.value, live)['spec']);
      return buildMergePatchRequest(ref, live, withSpecFields(live, { strategy }));
    });
  },
});
