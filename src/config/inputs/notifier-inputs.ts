import { defineInput, formatWorkflowExpression, type InputDefinition, type InputType } from './input-definition.ts';

/**
 * An input that configures a notification target. Its `valueKind` determines how it is parsed, validated and masked.
 */
export interface NotifierInput<Name extends string = string, Need extends string = Name> extends InputDefinition {
  readonly name: Name;
  readonly valueKind: 'address' | 'token' | 'headers' | 'channel' | 'people';
  /** If this input is set, at least one of the listed inputs must be set too. */
  readonly requiresOneOf: readonly Need[];
  /** Patterns for values that users often pass by mistake, each with its error message. */
  readonly commonMistakes: readonly (readonly [pattern: RegExp, message: string])[];
}

const INPUT_TYPE_BY_VALUE_KIND: Readonly<Record<NotifierInput['valueKind'], InputType>> = {
  address: 'url',
  token: 'string',
  headers: 'headers',
  channel: 'string',
  people: 'list',
};

/**
 * The config file cannot set notification inputs, because a pull request must not choose where tokens and notifications
 * are sent.
 */
const defineNotifierInput = <const Name extends string, const Need extends string = never>({
  valueKind,
  requiresOneOf = [],
  commonMistakes = [],
  ...options
}: Pick<NotifierInput<Name, Need>, 'name' | 'valueKind' | 'example' | 'description'> &
  Partial<
    Pick<NotifierInput<Name, Need>, 'secret' | 'defaultValue' | 'requiresOneOf' | 'commonMistakes'>
  >): NotifierInput<Name, Need> => ({
  ...defineInput({ ...options, type: INPUT_TYPE_BY_VALUE_KIND[valueKind], inConfigFile: false }),
  valueKind,
  requiresOneOf,
  commonMistakes,
});

export const DEFAULT_SLACK_API_URL = 'https://slack.com/api';
export const DEFAULT_PAGERDUTY_URL = 'https://events.pagerduty.com';

/** The inputs for notification targets outside GitHub, such as Slack, Teams and PagerDuty. */
export const NOTIFIER_INPUTS = [
  defineNotifierInput({
    name: 'slack-token',
    valueKind: 'token',
    secret: true,
    requiresOneOf: ['slack-channel'],
    example: formatWorkflowExpression('secrets.SLACK_TOKEN'),
    description: 'A Slack bot token with `chat:write`, for one live message per rollout.',
    commonMistakes: [
      [/^https?:/, 'This is a URL. Pass an incoming webhook as `slack-webhook`'],
      [/^xapp-/, 'App-level tokens cannot post messages. Use the Bot User OAuth Token, which starts with `xoxb-`'],
    ],
  }),
  defineNotifierInput({
    name: 'slack-channel',
    valueKind: 'channel',
    requiresOneOf: ['slack-token'],
    example: 'C0123456789',
    description: 'The ID or name of the Slack channel.',
  }),
  defineNotifierInput({
    name: 'slack-webhook',
    valueKind: 'address',
    secret: true,
    example: formatWorkflowExpression('secrets.SLACK_WEBHOOK'),
    description: 'A Slack incoming webhook, notified at the start, at the end and when action is needed.',
    commonMistakes: [
      [/^xox/, 'This is a token. Pass it as `slack-token`, with `slack-channel`'],
      [
        /slack\.com\/(?:triggers|workflows)\//,
        'This URL triggers a Slack workflow, which does not accept messages. Use an incoming webhook, whose URL contains `/services/`',
      ],
    ],
  }),
  defineNotifierInput({
    name: 'slack-mention',
    valueKind: 'people',
    requiresOneOf: ['slack-token', 'slack-webhook'],
    example: 'here',
    description: 'Who to mention on a rollback or when action is needed: `here`, `channel`, or member and group IDs.',
  }),
  defineNotifierInput({
    name: 'slack-url',
    valueKind: 'address',
    defaultValue: DEFAULT_SLACK_API_URL,
    requiresOneOf: ['slack-token'],
    example: 'https://slack-gov.com/api',
    description: 'The Slack API URL, for GovSlack or a relay.',
  }),
  defineNotifierInput({
    name: 'teams-webhook',
    valueKind: 'address',
    secret: true,
    example: formatWorkflowExpression('secrets.TEAMS_WEBHOOK'),
    description: 'The URL of a Microsoft Teams workflow that posts cards.',
  }),
  defineNotifierInput({
    name: 'events-webhook',
    valueKind: 'address',
    secret: true,
    example: formatWorkflowExpression('secrets.EVENTS_WEBHOOK'),
    description: 'A URL that receives a CloudEvent for the start, each step, each manual wait and the end.',
  }),
  defineNotifierInput({
    name: 'events-headers',
    valueKind: 'headers',
    secret: true,
    requiresOneOf: ['events-webhook'],
    example: `Authorization: Bearer ${formatWorkflowExpression('secrets.EVENTS_TOKEN')}`,
    description: 'HTTP headers for `events-webhook`.',
  }),
  defineNotifierInput({
    name: 'pagerduty-key',
    valueKind: 'token',
    secret: true,
    example: formatWorkflowExpression('secrets.PAGERDUTY_KEY'),
    description: 'A PagerDuty integration key, for change events at the start and the end.',
    commonMistakes: [
      [
        /^(?!\w{32}$)/,
        'A PagerDuty integration key has 32 characters. Copy it from the service, under Integrations, Events API v2',
      ],
    ],
  }),
  defineNotifierInput({
    name: 'pagerduty-url',
    valueKind: 'address',
    defaultValue: DEFAULT_PAGERDUTY_URL,
    requiresOneOf: ['pagerduty-key'],
    example: 'https://events.eu.pagerduty.com',
    description: 'The PagerDuty Events API URL.',
  }),
  defineNotifierInput({
    name: 'grafana-url',
    valueKind: 'address',
    requiresOneOf: ['grafana-token'],
    example: 'https://grafana.example.com',
    description: 'The Grafana instance to annotate with the rollout and its steps.',
  }),
  defineNotifierInput({
    name: 'grafana-token',
    valueKind: 'token',
    secret: true,
    requiresOneOf: ['grafana-url'],
    example: formatWorkflowExpression('secrets.GRAFANA_TOKEN'),
    description: 'A Grafana service account token that can create annotations.',
  }),
];
