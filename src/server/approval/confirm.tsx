import { ALLOWED_FOR } from '../../contract/agent/agent-call.ts';
import type { InboxItem } from '../../contract/approval/request.ts';
import type { Json } from '../../contract/json.ts';
import { readCodingAgentCall, createAllowForSessionEdit } from '../../policy/approval/agent-call-request.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { BackLink, Frame } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { RepeatCallOption, TextWithUnbrokenWords } from './agent-call.tsx';
import { PayloadChanges } from './changes.tsx';
import { DecisionCommentField, HiddenDecisionFields, HiddenUnitFields, type FormProps } from './decide-form.tsx';
import type { EditSetting } from './edit-fields.ts';
import {
  countMissingApprovals,
  doesMandateExecuteAction,
  requestPath,
  type RequestSummary,
} from './request-summary.ts';

interface ConfirmProps extends FormProps {
  readonly summary: RequestSummary;
  /** The viewer's changes to the action. */
  readonly edits?: Readonly<Record<string, Json>> | undefined;
  /** The texts from which they were read. */
  readonly typed: ReadonlyMap<string, string>;
  readonly setting: EditSetting;
  /** The pause that delays the action after its approval. */
  readonly paused: string | undefined;
  readonly notice?: Html | undefined;
}

/** Shows the second step for irreversible actions, in which the approver types a word to confirm. */
export function ConfirmIrreversibleActionPage({
  item,
  summary,
  viewer,
  comment,
  edits = {},
  typed,
  setting,
  paused,
  notice,
}: ConfirmProps): Html {
  const { action } = item;
  const offersSession = createAllowForSessionEdit(item) !== undefined;
  // The option for the session replaces its edit.
  const changes = Object.fromEntries(Object.entries(edits).filter(([name]) => !offersSession || name !== ALLOWED_FOR));
  const isEdited = Object.keys(changes).length > 0;
  return (
    <Frame
      title={`${summary.sentence}: confirm`}
      place="Inbox"
      viewer={viewer}
      top={<BackLink href={requestPath(item.requestId)}>Back to the request</BackLink>}
      notice={notice}
    >
      <form
        class="confirm"
        method="post"
        action={requestPath(item.requestId)}
        data-address={requestPath(item.requestId)}
      >
        <HiddenDecisionFields item={item} viewer={viewer} />
        <HiddenUnitFields setting={setting} />
        {[...typed]
          .filter(([name]) => isEdited && (!offersSession || name !== ALLOWED_FOR))
          .map(([name, text]) => (
            <textarea name={`edit.${name}`} hidden>
              {`\n${text}`}
            </textarea>
          ))}
        <h1>
          {readCodingAgentCall(item) === undefined ? (
            escapeMisleadingCharacters(`${summary.sentence}?`)
          ) : (
            <TextWithUnbrokenWords text={`${summary.sentence}?`} />
          )}
        </h1>
        <p>
          {escapeMisleadingCharacters(approvalEffectText(item, paused))} <b class="danger">This cannot be undone.</b>{' '}
          {summary.undo?.how}
        </p>
        {isEdited && (
          <PayloadChanges
            before={action}
            after={{ ...action, payload: { ...action.payload, ...changes } }}
            by="you"
            setting={setting}
          />
        )}
        <RepeatCallOption item={item} isChecked={edits[ALLOWED_FOR] !== undefined} />
        <DecisionCommentField item={item} comment={comment} />
        <ConfirmationField confirmation={summary.confirmation} />
        <p class="buttons">
          <a class="button" href={requestPath(item.requestId)}>
            Back
          </a>
          <button class="button button-danger" name="verdict" value="approve" data-busy="Approving…">
            {isEdited ? 'Approve my version' : 'Approve'}
          </button>
        </p>
      </form>
    </Frame>
  );
}

function approvalEffectText(item: InboxItem, paused: string | undefined): string {
  if (countMissingApprovals(item.needs) > 1) return 'Other people also have to approve the action.';
  if (readCodingAgentCall(item) !== undefined) return 'After your approval, the agent can run the call.';
  if (!doesMandateExecuteAction(item)) return 'After your approval, the requesting program can perform the action.';
  return paused === undefined
    ? 'After your approval, the action is executed at once.'
    : `After your approval, the action waits until an operator resumes ${paused}.`;
}

function ConfirmationField({ confirmation }: Pick<RequestSummary, 'confirmation'>): Html {
  return (
    <label class="field">
      To approve, type {escapeMisleadingCharacters(confirmation)}
      <input
        name="confirmation"
        required
        pattern={String.raw`\s*${confirmation.trim().replaceAll(/[\\^$.*+?()[\]{}|/]/g, String.raw`\$&`)}\s*`}
        title={`Type exactly: ${confirmation}`}
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
      />
    </label>
  );
}
