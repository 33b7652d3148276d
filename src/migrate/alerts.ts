import { getOwnProperty, type SourceField } from './read/field.ts';
import { Row, toActionsExpression } from './row.ts';

const TEAMS_TARGET = ['teams-webhook', 'the URL of a Microsoft Teams workflow'] as const;

/**
 * Maps the alert provider types of Flagger and Argo Rollouts to the action's input, and to a description of its secret.
 */
const TARGETS_BY_PROVIDER: Readonly<Record<string, readonly [input: string, secretDescription: string]>> = {
  slack: ['slack-webhook', "the channel's incoming webhook URL (or use `slack-token` for one live message)"],
  msteams: TEAMS_TARGET,
  teams: TEAMS_TARGET,
  event: ['events-webhook', "this URL. The payload is a CloudEvent, not Flagger's format"],
};

/**
 * Converts a Flagger or Argo Rollouts alert provider to a notification input. The provider's webhook URL is a secret
 * that `migrate` never reads, so the user must create a repository secret for it.
 */
export const convertAlertProvider = (field: SourceField, type: string): Row => {
  const [input, secretDescription] = getOwnProperty(TARGETS_BY_PROVIDER, type) ?? [];
  if (input === undefined)
    return Row.manual(
      field,
      'Send this notification from a step after the release, using the outputs `status` and `reason`.',
    );
  const secret = input.toUpperCase().replace('-', '_');
  return {
    ...Row.manual(
      field,
      `Create the secret \`${secret}\` with ${secretDescription}. A release has one such destination, which is also notified of successful rollouts.`,
    ),
    addedInputs: { [input]: toActionsExpression(`secrets.${secret}`) },
  };
};
