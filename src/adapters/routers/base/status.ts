import { formatReasonAndMessage } from '../../../base/kube/conditions.ts';
import type { Verification } from '../../../base/model/traffic.ts';

/** A condition in a route's status (metav1.Condition). */
export interface RouteCondition {
  readonly status?: string;
  readonly reason?: string;
  readonly message?: string;
  readonly observedGeneration?: number;
}

const MAX_QUOTED_LENGTH = 200;

/** Truncates text from the cluster. A controller's messages can quote user input of any length. */
export const truncateQuotedText = (text: string, limit: number = MAX_QUOTED_LENGTH): string =>
  text.length > limit ? `${text.slice(0, limit - 1)}…` : text;

/**
 * Formats the reason and message of a controller's condition or status, such as `NoMatchingListener: no listener
 * matches`.
 */
export const formatControllerMessage = (source: { readonly reason?: unknown; readonly message?: unknown }): string =>
  truncateQuotedText(formatReasonAndMessage(source));

/**
 * Returns the worst result of verifying a weight on several routes. A rejection is worse than a pending result, which
 * is worse than a confirmation.
 */
export const selectWeakestVerification = (verifications: readonly Verification[]): Verification | undefined =>
  verifications.find(({ kind }) => kind === 'refused') ??
  verifications.find((verification) => verification.kind === 'pending' && verification.areWeightsApplied !== true) ??
  verifications.find(({ kind }) => kind === 'pending') ??
  verifications[0];
