#include "imapd/commands.h"

#include "lib/base/banned.h"

#define NOT_AUTH STATE_NOT_AUTHENTICATED
#define AUTH     (STATE_AUTHENTICATED | STATE_SELECTED)
#define SELECTED STATE_SELECTED
#define ANY      (NOT_AUTH | AUTH)
#define NAME(literal) { (const uint8_t *)literal, sizeof(literal) - 1 }

static const struct imap_row rows[] = {
	/* name                  states    holds EXPUNGE  parse          run          RFC 9051 */
	{ NAME("CAPABILITY"),    ANY,      false, imap_parse_nothing,      imap_run_capability },   /* 6.1.1 */
	{ NAME("NOOP"),          ANY,      false, imap_parse_nothing,      imap_run_noop },         /* 6.1.2 */
	{ NAME("LOGOUT"),        ANY,      false, imap_parse_nothing,      imap_run_logout },       /* 6.1.3 */
	{ NAME("ID"),            ANY,      false, imap_parse_id,           imap_run_id },           /* RFC 2971 3 */
	{ NAME("STARTTLS"),      NOT_AUTH, false, imap_parse_nothing,      imap_run_starttls },     /* 6.2.1 */
	{ NAME("AUTHENTICATE"),  NOT_AUTH, false, imap_parse_authenticate, imap_run_authenticate }, /* 6.2.2 */
	{ NAME("LOGIN"),         NOT_AUTH, false, imap_parse_login,        imap_run_login },        /* 6.2.3 */
	{ NAME("ENABLE"),        AUTH,     false, imap_parse_enable,       imap_run_enable },       /* 6.3.1 */
	{ NAME("COMPRESS"),      AUTH,     false, imap_parse_compress,     imap_run_compress },     /* RFC 4978 3 */
	{ NAME("SELECT"),        AUTH,     true,  imap_parse_select,       imap_run_select },       /* 6.3.2 */
	{ NAME("EXAMINE"),       AUTH,     true,  imap_parse_select,       imap_run_select },       /* 6.3.3 */
	{ NAME("CREATE"),        AUTH,     false, imap_parse_create,       imap_run_create },       /* 6.3.4 */
	{ NAME("DELETE"),        AUTH,     false, imap_parse_mailbox,      imap_run_delete },       /* 6.3.5 */
	{ NAME("RENAME"),        AUTH,     false, imap_parse_rename,       imap_run_rename },       /* 6.3.6 */
	{ NAME("SUBSCRIBE"),     AUTH,     false, imap_parse_mailbox,      imap_run_subscribe },    /* 6.3.7 */
	{ NAME("UNSUBSCRIBE"),   AUTH,     false, imap_parse_mailbox,      imap_run_subscribe },    /* 6.3.8 */
	{ NAME("LIST"),          AUTH,     false, imap_parse_list,         imap_run_list },         /* 6.3.9 */
	{ NAME("LSUB"),          AUTH,     false, imap_parse_lsub,         imap_run_lsub },         /* RFC 3501 6.3.9 */
	{ NAME("XLIST"),         AUTH,     false, imap_parse_lsub,         imap_run_list },         /* Gmail's; see list.c */
	{ NAME("NAMESPACE"),     AUTH,     false, imap_parse_nothing,      imap_run_namespace },    /* 6.3.10 */
	{ NAME("STATUS"),        AUTH,     false, imap_parse_status,       imap_run_status },       /* 6.3.11 */
	{ NAME("APPEND"),        AUTH,     false, imap_parse_append,       imap_run_append },       /* 6.3.12 */
	{ NAME("GETMETADATA"),   AUTH,     false, imap_parse_getmetadata,  imap_run_getmetadata },  /* RFC 5464 4.2 */
	{ NAME("SETMETADATA"),   AUTH,     false, imap_parse_setmetadata,  imap_run_setmetadata },  /* RFC 5464 4.3 */
	{ NAME("GETACL"),        AUTH,     false, imap_parse_getacl,       imap_run_getacl },       /* RFC 4314 3.3 */
	{ NAME("SETACL"),        AUTH,     false, imap_parse_setacl,       imap_run_setacl },       /* RFC 4314 3.1 */
	{ NAME("DELETEACL"),     AUTH,     false, imap_parse_deleteacl,    imap_run_setacl },       /* RFC 4314 3.2 */
	{ NAME("LISTRIGHTS"),    AUTH,     false, imap_parse_deleteacl,    imap_run_listrights },   /* RFC 4314 3.4 */
	{ NAME("MYRIGHTS"),      AUTH,     false, imap_parse_getacl,       imap_run_myrights },     /* RFC 4314 3.5 */
	{ NAME("GETQUOTA"),      AUTH,     false, imap_parse_getquota,     imap_run_getquota },     /* RFC 9208 4.1.1 */
	{ NAME("GETQUOTAROOT"),  AUTH,     false, imap_parse_mailbox,      imap_run_getquotaroot }, /* RFC 9208 4.1.2 */
	{ NAME("SETQUOTA"),      AUTH,     false, imap_parse_setquota,     imap_run_setquota },     /* RFC 9208 4.1.3 */
	{ NAME("GENURLAUTH"),    AUTH,     false, imap_parse_genurlauth,   imap_run_genurlauth },   /* RFC 4467 7 */
	{ NAME("URLFETCH"),      AUTH,     false, imap_parse_urlfetch,     imap_run_urlfetch },     /* RFC 4467 7 */
	{ NAME("RESETKEY"),      AUTH,     false, imap_parse_resetkey,     imap_run_resetkey },     /* RFC 4467 7 */
	{ NAME("NOTIFY"),        AUTH,     false, imap_parse_notify,       imap_run_notify },       /* RFC 5465 3 */
	{ NAME("IDLE"),          AUTH,     false, imap_parse_nothing,      imap_run_idle },         /* 6.3.13 */
	{ NAME("CHECK"),         SELECTED, false, imap_parse_nothing,      imap_run_noop },         /* RFC 3501 6.4.1 */
	{ NAME("CLOSE"),         SELECTED, false, imap_parse_nothing,      imap_run_close },        /* 6.4.1 */
	{ NAME("UNSELECT"),      SELECTED, false, imap_parse_nothing,      imap_run_unselect },     /* 6.4.2 */
	{ NAME("EXPUNGE"),       SELECTED, false, imap_parse_nothing,      imap_run_expunge },      /* 6.4.3 */
	{ NAME("SEARCH"),        SELECTED, true,  imap_parse_search,       imap_run_search },       /* 6.4.4 */
	{ NAME("SORT"),          SELECTED, true,  imap_parse_sort,         imap_run_search },       /* RFC 5256 3 */
	{ NAME("THREAD"),        SELECTED, true,  imap_parse_thread,       imap_run_search },       /* RFC 5256 3 */
	{ NAME("FETCH"),         SELECTED, true,  imap_parse_fetch,        imap_run_fetch },        /* 6.4.5 */
	{ NAME("STORE"),         SELECTED, true,  imap_parse_store,        imap_run_store },        /* 6.4.6 */
	{ NAME("COPY"),          SELECTED, false, imap_parse_copy,         imap_run_copy },         /* 6.4.7 */
	{ NAME("MOVE"),          SELECTED, false, imap_parse_copy,         imap_run_copy },         /* 6.4.8 */
	{ NAME("REPLACE"),       SELECTED, false, imap_parse_replace,      imap_run_append },       /* RFC 8508 3.1 */
	{ NAME("UID REPLACE"),   SELECTED, false, imap_parse_replace,      imap_run_append },       /* RFC 8508 3.2 */
	{ NAME("UIDBATCHES"),    SELECTED, false, imap_parse_batches,      imap_run_batches },      /* RFC 10022 3 */
	{ NAME("UID SEARCH"),    SELECTED, false, imap_parse_search,       imap_run_search },       /* 6.4.9 */
	{ NAME("UID SORT"),      SELECTED, false, imap_parse_sort,         imap_run_search },
	{ NAME("UID THREAD"),    SELECTED, false, imap_parse_thread,       imap_run_search },
	{ NAME("UID FETCH"),     SELECTED, false, imap_parse_fetch,        imap_run_fetch },
	{ NAME("UID STORE"),     SELECTED, false, imap_parse_store,        imap_run_store },
	{ NAME("UID COPY"),      SELECTED, false, imap_parse_copy,         imap_run_copy },
	{ NAME("UID MOVE"),      SELECTED, false, imap_parse_copy,         imap_run_copy },
	{ NAME("UID EXPUNGE"),   SELECTED, false, imap_parse_set,          imap_run_expunge },
};

const struct imap_row *imap_row_find(struct view name)
{
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		if (view_equal(rows[i].name, name))
			return &rows[i];
	return NULL;
}
