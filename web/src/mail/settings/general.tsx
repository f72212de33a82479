/* The preferences that apply on all of the user's devices. */
import type { JSX } from 'preact';

import { ActionButton, Field, type FieldProps } from '../../forms.tsx';
import { chosenLanguage, LANGUAGES, locale, t } from '../../i18n.ts';
import { showError, showToast } from '../../notices.tsx';
import { Page, Row, Rows, Section } from '../../page.tsx';
import { BROWSER_LANGUAGE, followLanguage } from '../language.ts';
import { preferences, setPreference } from '../preferences.ts';

const IMAGES_PREFIX = 'remote-images/';

interface PreferenceProps extends Pick<FieldProps, 'label' | 'hint' | 'choices'> {
  name: string;
  fallback: string;
  onSaved?: () => void;
}

/* A drop-down list that saves each choice at once. */
function Preference({ name, fallback, onSaved, ...field }: PreferenceProps): JSX.Element {
  async function save(value: string): Promise<void> {
    await setPreference(name, value);
    showToast(t('Saved.'));
    onSaved?.();
  }

  return (
    <Field
      {...field}
      initial={preferences.use()[name] ?? fallback}
      onInput={(event) => save(event.currentTarget.value).catch(showError)}
    />
  );
}

function ImageSenders(): JSX.Element {
  const senders = Object.entries(preferences.use())
    .filter(([key, value]) => key.startsWith(IMAGES_PREFIX) && value)
    .map(([key]) => key.slice(IMAGES_PREFIX.length))
    .sort(new Intl.Collator(locale).compare);

  return (
    <Section
      title={t('Remote images')}
      lead={t(
        'Images from the web tell the sender when and where you read a message. They load only for these senders, or when you ask.',
      )}
    >
      <Rows label={t('Senders whose images are shown')} none={t('You have not allowed images for any sender.')}>
        {senders.map((sender) => (
          <Row key={sender} title={sender}>
            <ActionButton about={sender} work={() => setPreference(IMAGES_PREFIX + sender, undefined)}>
              {t('Block again')}
            </ActionButton>
          </Row>
        ))}
      </Rows>
    </Section>
  );
}

export function General(): JSX.Element {
  return (
    <Page title={t('General')} lead={t('These choices apply on all your devices.')}>
      <div class="card preferences">
        <Preference
          name="language"
          label={t('Language')}
          fallback={chosenLanguage() ?? BROWSER_LANGUAGE}
          choices={[[BROWSER_LANGUAGE, t('Same as the browser')], ...Object.entries(LANGUAGES)]}
          onSaved={followLanguage}
        />
        <Preference
          name="density"
          label={t('Message list')}
          fallback="comfortable"
          choices={[
            ['comfortable', t('Comfortable')],
            ['compact', t('Compact')],
          ]}
        />
        <Preference
          name="compose-format"
          label={t('Write messages as')}
          fallback="html"
          choices={[
            ['html', t('Formatted text')],
            ['text', t('Plain text')],
          ]}
        />
      </div>
      <ImageSenders />
    </Page>
  );
}
