import { objectRef, type ResourceKind } from '../kube/objects/objects.ts';
import type { Cluster } from '../ports/cluster.ts';
import { fieldsOf, textOf } from '../util/shape.ts';

const SELF_SUBJECT_REVIEW: ResourceKind = {
  apiVersion: 'authentication.k8s.io/v1',
  kind: 'SelfSubjectReview',
  plural: 'selfsubjectreviews',
};

/** RBAC's refusal: k8s.io/apiserver pkg/endpoints/handlers/responsewriters/errors.go, `forbiddenMessage`. */
const REFUSED = /(?:^|: |is forbidden: )User "([^"\\]+)" cannot /;

/** What the API server calls who asks without credentials that it knows. */
export const NOBODY = 'system:anonymous';

/**
 * As whom the API server knows these credentials; null: it does not say. Nothing is written by asking (kubernetes
 * pkg/registry/authentication/selfsubjectreview/rest.go), and who may not ask is named in the refusal.
 */
export const actorOf = async (cluster: Pick<Cluster, 'send'>, signal: AbortSignal): Promise<string | null> => {
  const { apiVersion, kind } = SELF_SUBJECT_REVIEW;
  const answer = await cluster.send(
    {
      verb: 'create',
      ref: objectRef(SELF_SUBJECT_REVIEW, '', ''),
      contentType: 'application/json',
      body: { apiVersion, kind },
    },
    { dryRun: true, signal },
  );
  if (answer.kind !== 'ok') return REFUSED.exec(answer.message)?.[1] ?? null;
  return textOf(fieldsOf(fieldsOf(answer.value['status'])['userInfo'])['username']);
};
