// Checks RBAC permissions with SelfSubjectAccessReviews.

import type { AccessReviewRequest, CallResult } from '../../base/ports/cluster.ts';
import { mapConcurrently } from '../../base/util/concurrency.ts';
import { isRecord } from '../../base/util/shape.ts';
import type { RequestJson } from './responses.ts';

/**
 * Sends one SelfSubjectAccessReview for each permission, and stops at the first error. A resource may include a
 * subresource, such as `pods/log`.
 */
export const runAccessReviews = async (
  requestJson: RequestJson,
  questions: readonly AccessReviewRequest[],
  signal: AbortSignal,
): Promise<CallResult<readonly boolean[]>> => {
  const results = await mapConcurrently(
    questions,
    (question) => runAccessReview(requestJson, question, signal),
    ({ kind }) => kind !== 'ok',
  );
  const decisions: boolean[] = [];
  for (const result of results) {
    if (result.kind !== 'ok') return result;
    decisions.push(result.value);
  }
  return { kind: 'ok', value: decisions };
};

const runAccessReview = async (
  requestJson: RequestJson,
  question: AccessReviewRequest,
  signal: AbortSignal,
): Promise<CallResult<boolean>> => {
  const [resource = '', subresource] = question.resource.split('/');
  const attributes = {
    verb: question.verb,
    group: question.group,
    resource,
    namespace: question.namespace,
    ...(subresource === undefined ? {} : { subresource }),
    ...(question.name === null ? {} : { name: question.name }),
  };
  const body = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SelfSubjectAccessReview',
    spec: { resourceAttributes: attributes },
  };
  const result = await requestJson(
    {
      method: 'POST',
      path: '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews',
      contentType: 'application/json',
      body: JSON.stringify(body),
      acceptHeader: 'application/json',
      isReadOnly: true,
    },
    signal,
  );
  if (result.kind !== 'ok') return result;
  const { status } = result.value;
  return { kind: 'ok', value: isRecord(status) && status['allowed'] === true };
};
