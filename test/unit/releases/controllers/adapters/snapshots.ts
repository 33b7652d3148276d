import { type KubeObject, ObjectCache } from '../../../../../src/base/kube/objects.ts';
import { createObjectRef, isListRef, toCacheKey } from '../../../../../src/base/kube/refs.ts';
import { type ControllerRevision, REVISION_ANNOTATION } from '../../../../../src/base/model/controller-note.ts';
import type { ControllerSnapshot, ExternalController } from '../../../../../src/base/ports/external-controller.ts';

export const buildRevisionTemplate = (tag: string, revision = tag): object => ({
  metadata: { annotations: { [REVISION_ANNOTATION]: revision } },
  spec: { containers: [{ name: 'web', image: `web:${tag}` }] },
});

export const NEW_REVISION: ControllerRevision = {
  images: [{ container: 'web', image: 'web:new' }],
  annotationValue: 'new',
  initialStatus: { hash: 'before', turn: '2026-01-01T10:00:00Z', tick: '2026-01-01T10:00:00Z' },
  wasAlreadyApplied: false,
};

export const buildRolloutOwnedObject = (kind: string, name: string, rest: object, labels = {}): KubeObject => ({
  apiVersion: 'v1',
  kind,
  metadata: {
    ...{ name, namespace: 'shop', uid: name, generation: 1, labels },
    ownerReferences: [{ apiVersion: 'v1', kind: 'Rollout', name: 'web', uid: 'web', controller: true }],
  },
  ...rest,
});

/**
 * Builds a snapshot by serving the controller adapter's reads from the given objects. The first is the controller's
 * custom resource.
 */
export const buildControllerSnapshot = (
  controller: ExternalController,
  customResource: KubeObject,
  ...others: readonly KubeObject[]
): ControllerSnapshot => {
  const objects = new Map<string, KubeObject | null>();
  const lists = new Map<string, readonly KubeObject[]>();
  const cache = new ObjectCache({ objects, lists });
  const snapshot = { ref: createObjectRef(controller.kind, 'shop', 'web'), object: customResource, cache };
  for (const ref of [
    controller.getTemplateOwner(snapshot),
    ...controller.listReads(snapshot),
    ...controller.listOptionalReads(snapshot),
  ]) {
    const ofKind = [customResource, ...others].filter(({ kind }) => kind === ref.kind);
    if (isListRef(ref)) lists.set(toCacheKey(ref), ofKind);
    else objects.set(toCacheKey(ref), ofKind.find(({ metadata }) => metadata.name === ref.name) ?? null);
  }
  return snapshot;
};

/**
 * Formats each patch operation like `status: /status/abort=true`. Returns the error message if the command was
 * rejected.
 */
export const describeSteeringPatches = (
  result: ReturnType<ExternalController['planCommand']>,
): readonly string[] | string =>
  result.ok
    ? result.value.flatMap(({ subresource = 'object', body }) =>
        (body as readonly { op: string; path: string; value?: string }[])
          .filter(({ op }) => op !== 'test')
          .map(({ path, value }) => `${subresource}: ${path}=${value ?? ''}`),
      )
    : result.problem;
