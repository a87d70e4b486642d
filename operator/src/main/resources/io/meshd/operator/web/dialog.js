// Asks before each change, shows the command that does the same, and then its result.

import { act } from './api.js';
import { copyable, element, prose, refocus, replace, update } from './dom.js';

/** In characters. */
const NOTES_MAX = 240;

export const NAME = '[a-z0-9][a-z0-9._\\-]{0,62}';

const word = text => (/^[\w./:@%+,=-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);
export const option = (name, value) => (value ? [name, value] : []);
export const flag = (typed, name) => (typed[name] ? [`--${name}`] : []);
/** The words of a list that was typed with commas or blanks. */
export const items = text => text.split(/[\s,]+/).filter(Boolean);

/** A text field. The browser proposes `choices`, which may be a promise. */
export function field(name, label, hint, { choices, ...attributes } = {}) {
  const list = choices ? element('datalist', { id: `choices-${name}` }) : null;
  Promise.resolve(choices).then(all => all?.forEach(value => list.append(element('option', { value }))));
  return element(
    'label',
    {},
    label,
    element('input', {
      name,
      list: list?.id ?? null,
      autocomplete: 'off',
      autocapitalize: 'none',
      spellcheck: 'false',
      ...attributes,
    }),
    list,
    hint && element('small', {}, hint),
  );
}

export const tick = (name, label, attributes = {}) =>
  element('label', { class: 'tick' }, element('input', { type: 'checkbox', name, ...attributes }), label);

const dialog = document.querySelector('dialog');
const heading = title => element('h2', { id: 'dialog-title', tabindex: -1 }, title);
const close = label => element('button', { type: 'button', click: () => dialog.close() }, label);

function open(...content) {
  replace(dialog, content);
  if (!dialog.open) {
    const opener = document.activeElement;
    dialog.onclose = () => {
      if (!dialog.open) {
        // Keys and invitations do not remain in the page.
        replace(dialog);
        // This event comes with the next frame, when the user may have gone on to another element.
        if (document.activeElement === document.body && !opener.isConnected) {
          refocus(opener);
        }
      }
    };
    dialog.showModal();
  }
  (dialog.querySelector('input') ?? dialog.querySelector('h2')).focus();
}

/** What a command has said beside its result. Of a long text, only the first clause of each warning stays unfolded. */
function notes(text) {
  const whole = element('p', { class: 'notes' }, prose(text));
  const warnings = text.split('\n').filter(line => line.startsWith('warning: '));
  return text.length <= NOTES_MAX
    ? whole
    : [
        warnings.map(line => element('p', { class: 'remark warn' }, prose(line.split(/: |\. /)[1]))),
        element('details', {}, element('summary', {}, warnings.length ? 'What to do' : 'Details'), whole),
      ];
}

/** Opens a dialog that only shows something. */
export const tell = (title, ...content) =>
  open(heading(title), content, element('div', { class: 'buttons' }, close('Close')));

/**
 * Opens the dialog of an action. For what is typed so far, `request` returns what else to send, and `words` the
 * arguments of its command. `result` returns what to show of its report.
 *
 * With `review`, the command first runs dry. `review` returns `{content, isPossible}` for that report, whose basis the
 * real run then gets. Typing discards the report.
 */
export function ask(
  session,
  { title, text, fields = [], confirm, dismiss = 'Cancel', isDangerous = false, request, words, review, result },
) {
  const command = element('div');
  const effects = element('div', { class: 'effects', tabindex: -1, role: 'group', 'aria-label': 'Effects' });
  const error = element('p', { class: 'error', role: 'alert' });
  const button = element('button');
  let basis = null;

  function typed() {
    const values = Object.fromEntries(
      [...form.querySelectorAll('input')].map(one => [
        one.name,
        one.type === 'checkbox' ? one.checked : one.value.trim(),
      ]),
    );
    return { ...values, ...request(values), basis };
  }
  function showCommand() {
    const line = `${session.program} ${words(typed()).map(word).join(' ')}`;
    update(command, line, () => copyable(line));
  }
  function showEffects(report) {
    const { content = [], isPossible = true } = report ? review(report) : {};
    basis = report && isPossible ? report.basis : null;
    const isDry = review && !basis;
    replace(effects, content);
    replace(error);
    replace(button, isDry ? 'Preview' : confirm).className = isDangerous && !isDry ? 'danger' : 'primary';
    button.hidden = !isPossible;
    showCommand();
  }
  function wait(isWaiting) {
    form.querySelectorAll('button, input').forEach(one => one.toggleAttribute('disabled', isWaiting));
    dialog.oncancel = isWaiting ? cancel => cancel.preventDefault() : null;
  }
  async function submit(event) {
    event.preventDefault();
    const isDry = review && !basis;
    wait(true);
    const done = await act(typed()).catch(failure => ({ notes: failure.message }));
    wait(false);
    if (!isDry) {
      document.dispatchEvent(new Event('acted'));
    }
    // Browsers close a dialog at the second Escape. A command cannot be taken back, so its result must be seen.
    if (done.succeeded && !isDry) {
      tell(
        title,
        result(done),
        done.notes && notes(done.notes),
        element('small', {}, 'This was run:'),
        copyable(done.command),
      );
    } else if (!isDry || form.isConnected) {
      // After a failed real run, the effects are asked for anew: a run with --lock-me-out does not tell all.
      const report = isDry && done.report?.basis ? done.report : null;
      open(form);
      showEffects(report);
      // The focus leaves the fields, so that a repeated Enter confirms nothing.
      report ? effects.focus() : replace(error, prose(done.notes));
    }
  }
  const form = element(
    'form',
    { submit, input: event => (effects.contains(event.target) ? showCommand() : showEffects(null)) },
    heading(title),
    typeof text === 'string' ? element('p', {}, text) : text,
    fields,
    effects,
    element('small', {}, 'The same as:'),
    command,
    error,
    element('div', { class: 'buttons' }, close(dismiss), button),
  );
  // The second click of a double click on Preview is no confirmation.
  button.addEventListener('click', event => event.detail > 1 && event.preventDefault());
  showEffects(null);
  open(form);
  if (review && form.checkValidity()) {
    form.requestSubmit();
  }
}
