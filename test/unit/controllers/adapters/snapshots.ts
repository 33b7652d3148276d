import { createObjectRef, isListRef, type KubeObject, toCacheKey } from '../../../../src/kube/objects/objects.ts';
import { type FollowedRevision, REVISION_ANNOTATION } from '../../../../src/model/external-note.ts';
import type { ControllerSnapshot, ExternalController } from '../../../../src/ports/external-controller.ts';

export const template = (tag: string, mark = tag): object => ({
  metadata: { annotations: { [REVISION_ANNOTATION]: mark } },
  spec: { containers: [{ name: 'web', image: `web:${tag}` }] },
});

export const NEW: FollowedRevision = {
  images: [{ container: 'web', image: 'web:new' }],
  mark: 'new',
  baseline: { hash: 'before', turn: '2026-01-01T10:00:00Z', tick: '2026-01-01T10:00:00Z' },
  wasThere: false,
};

export const object = (kind: string, name: string, rest: object, labels = {}): KubeObject => ({
  apiVersion: 'v1',
  kind,
  metadata: {
    ...{ name, namespace: 'shop', uid: name, generation: 1, labels },
    ownerReferences: [{ apiVersion: 'v1', kind: 'Rollout', name: 'web', uid: 'web', controller: true }],
  },
  ...rest,
});

/** What the engine asks for, answered from these objects; the first is its own. */
export const lookAt = (
  controller: ExternalController,
  own: KubeObject,
  ...others: readonly KubeObject[]
): ControllerSnapshot => {
  const seen = { objects: new Map<string, KubeObject | null>(), lists: new Map<string, readonly KubeObject[]>() };
  const snapshot = { ref: createObjectRef(controller.kind, 'shop', 'web'), object: own, cache: seen };
  for (const ref of [controller.holder(snapshot), ...controller.reads(snapshot), ...controller.details(snapshot)]) {
    const ofKind = [own, ...others].filter(({ kind }) => kind === ref.kind);
    if (isListRef(ref)) seen.lists.set(toCacheKey(ref), ofKind);
    else seen.objects.set(toCacheKey(ref), ofKind.find(({ metadata }) => metadata.name === ref.name) ?? null);
  }
  return snapshot;
};

/** `status: /status/abort=true` for each change, or why there is none. */
export const changesOf = (steered: ReturnType<ExternalController['steer']>): readonly string[] | string =>
  steered.ok
    ? steered.value.flatMap(({ subresource = 'object', body }) =>
        (body as readonly { op: string; path: string; value?: string }[])
          .filter(({ op }) => op !== 'test')
          .map(({ path, value }) => `${subresource}: ${path}=${value ?? ''}`),
      )
    : steered.problem;
