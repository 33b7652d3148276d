import { entryIn, type Field } from './read/field.ts';
import { byHand, expression, type Row } from './row.ts';

const TEAMS = ['teams-webhook', 'the URL of a Microsoft Teams workflow'] as const;

/** By the controllers' provider names: our input, and what its secret holds. */
const RECEIVERS: Readonly<Record<string, readonly [input: string, what: string]>> = {
  slack: ['slack-webhook', "the channel's incoming webhook URL (or use `slack-token` for one live message)"],
  msteams: TEAMS,
  teams: TEAMS,
  event: ['events-webhook', "this URL. The payload is a CloudEvent, not Flagger's format"],
};

/** The controller's webhook URL is a secret, and is never read. */
export const alertRow = (field: Field, type: string): Row => {
  const [input, what] = entryIn(RECEIVERS, type) ?? [];
  if (input === undefined)
    return byHand(
      field,
      'Send this notification from a step after the release, using the outputs `status` and `reason`.',
    );
  const secret = input.toUpperCase().replace('-', '_');
  return {
    ...byHand(
      field,
      `Create the secret \`${secret}\` with ${what}. A release has one such destination, which is also notified of successful rollouts.`,
    ),
    inputs: { [input]: expression(`secrets.${secret}`) },
  };
};
