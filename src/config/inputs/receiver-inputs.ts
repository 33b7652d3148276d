import { expression, type InputDefinition, type InputType, input } from './input-definition.ts';

/** `form` determines how the input is parsed, validated and masked. */
export interface ReceiverInput extends InputDefinition {
  readonly form: 'address' | 'token' | 'headers' | 'channel' | 'people';
  /** At least one of these inputs must also be set. */
  readonly needs: readonly string[];
  /** Values that are often given by mistake, with the error for each. */
  readonly mistaken: readonly (readonly [pattern: RegExp, message: string])[];
}

const TYPES: Readonly<Record<ReceiverInput['form'], InputType>> = {
  address: 'url',
  token: 'string',
  headers: 'headers',
  channel: 'string',
  people: 'list',
};

/** Not in the config file: a pull request must not choose where tokens and notifications are sent. */
const row = (
  given: Pick<ReceiverInput, 'name' | 'form' | 'example' | 'description'> & Partial<ReceiverInput>,
): ReceiverInput => ({
  ...input({ ...given, type: TYPES[given.form] }),
  form: given.form,
  needs: given.needs ?? [],
  mistaken: given.mistaken ?? [],
  inConfigFile: false,
});

/** Notifications outside GitHub. */
export const RECEIVER_INPUTS: readonly ReceiverInput[] = [
  row({
    name: 'slack-token',
    form: 'token',
    secret: true,
    needs: ['slack-channel'],
    example: expression('secrets.SLACK_TOKEN'),
    description: 'A Slack bot token with `chat:write`, for one live message per rollout.',
    mistaken: [
      [/^https?:/, 'This is a URL. Pass an incoming webhook as `slack-webhook`'],
      [/^xapp-/, 'App-level tokens cannot post messages. Use the Bot User OAuth Token, which starts with `xoxb-`'],
    ],
  }),
  row({
    name: 'slack-channel',
    form: 'channel',
    needs: ['slack-token'],
    example: 'C0123456789',
    description: 'The ID or name of the Slack channel.',
  }),
  row({
    name: 'slack-webhook',
    form: 'address',
    secret: true,
    example: expression('secrets.SLACK_WEBHOOK'),
    description: 'A Slack incoming webhook, notified at the start, at the end and when action is needed.',
    mistaken: [
      [/^xox/, 'This is a token. Pass it as `slack-token`, with `slack-channel`'],
      [
        /slack\.com\/(?:triggers|workflows)\//,
        'This URL triggers a Slack workflow, which does not accept messages. Use an incoming webhook, whose URL contains `/services/`',
      ],
    ],
  }),
  row({
    name: 'slack-mention',
    form: 'people',
    needs: ['slack-token', 'slack-webhook'],
    example: 'here',
    description: 'Who to mention on a rollback or when action is needed: `here`, `channel`, or member and group IDs.',
  }),
  row({
    name: 'slack-url',
    form: 'address',
    default: 'https://slack.com/api',
    needs: ['slack-token'],
    example: 'https://slack-gov.com/api',
    description: 'The Slack API URL, for GovSlack or a relay.',
  }),
  row({
    name: 'teams-webhook',
    form: 'address',
    secret: true,
    example: expression('secrets.TEAMS_WEBHOOK'),
    description: 'The URL of a Microsoft Teams workflow that posts cards.',
  }),
  row({
    name: 'events-webhook',
    form: 'address',
    secret: true,
    example: expression('secrets.EVENTS_WEBHOOK'),
    description: 'A URL that receives a CloudEvent for the start, each step, each manual wait and the end.',
  }),
  row({
    name: 'events-headers',
    form: 'headers',
    secret: true,
    needs: ['events-webhook'],
    example: `Authorization: Bearer ${expression('secrets.EVENTS_TOKEN')}`,
    description: 'HTTP headers for `events-webhook`.',
  }),
  row({
    name: 'pagerduty-key',
    form: 'token',
    secret: true,
    example: expression('secrets.PAGERDUTY_KEY'),
    description: 'A PagerDuty integration key, for change events at the start and the end.',
    mistaken: [
      [
        /^(?!\w{32}$)/,
        'A PagerDuty integration key has 32 characters. Copy it from the service, under Integrations, Events API v2',
      ],
    ],
  }),
  row({
    name: 'pagerduty-url',
    form: 'address',
    default: 'https://events.pagerduty.com',
    needs: ['pagerduty-key'],
    example: 'https://events.eu.pagerduty.com',
    description: 'The PagerDuty Events API URL.',
  }),
  row({
    name: 'grafana-url',
    form: 'address',
    needs: ['grafana-token'],
    example: 'https://grafana.example.com',
    description: 'The Grafana instance to annotate with the rollout and its steps.',
  }),
  row({
    name: 'grafana-token',
    form: 'token',
    secret: true,
    needs: ['grafana-url'],
    example: expression('secrets.GRAFANA_TOKEN'),
    description: 'A Grafana service account token that can create annotations.',
  }),
];
