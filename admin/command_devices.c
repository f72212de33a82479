/* admin/command_devices.c - devices such as printers, which may relay without a login. */
#include "admin/command_table.h"
#include "lib/base/network.h"
#include "lib/base/user_input.h"
#include "mailbox/devices.h"

#include "lib/base/banned.h"

/* "10.0.0.7/24", which is how `ip address` shows one host, would let the whole network relay. */
static int check_network(struct command_ctx *ctx, struct view text)
{
	const struct view address = view_sub(text, 0, view_find(text, 0, '/'));
	struct network host, network;

	if (!network_read(text, &network) || !network_read(address, &host) ||
	    memcmp(host.at, network.at, sizeof(host.at)) == 0)
		return COMMAND_DONE;
	return command_doubt(ctx, "%.*s lets every host of that network send; for the device alone, give %.*s",
			     VIEW_FMT(text), VIEW_FMT(address));
}

int command_device_add(struct command_ctx *ctx, const struct command_args *args)
{
	struct directory_op op = { .kind = DIRECTORY_DEVICE_ADD, .name = view_str(args->words[0]) };

	if (!args->ip || !args->from)
		return command_usage(ctx, "usage: posthorn device add NAME --ip ADDRESS --from ADDRESS");
	op.network = typed_trim(view_str(args->ip));
	op.from = typed_trim(view_str(args->from));
	if (view_starts(op.from, VIEW("*@")))
		return command_error(ctx, "a device sends as one address; give one such as scanner%.*s",
				     VIEW_FMT(view_from(op.from, 1)));
	return check_network(ctx, op.network) == COMMAND_DONE ? command_change(ctx, &op) : COMMAND_FAILED;
}

int command_device_remove(struct command_ctx *ctx, const struct command_args *args)
{
	struct directory_op op = { .kind = DIRECTORY_DEVICE_REMOVE, .name = view_str(args->words[0]) };

	return command_change(ctx, &op);
}

static void put_text(struct buf *b, const struct device *device)
{
	command_put_plain(b, device->name);
	buf_puts(b, ": from ");
	command_put_plain(b, device->network);
	buf_puts(b, " as ");
	command_put_plain(b, device->from);
	buf_putc(b, '\n');
}

static json_t *to_json(const struct device *device, struct view user)
{
	struct buf time;
	json_t *json;

	buf_init(&time, 64);
	command_put_time(&time, device->created);
	json = json_pack("{s:o, s:o, s:o, s:o, s:o}", "name", command_json_text(device->name), "created",
			 command_json_text(buf_view(&time)), "ip", command_json_text(device->network), "from",
			 command_json_text(device->from), "user", command_json_text(user));
	buf_finish(&time);
	return json;
}

static void put_user(const struct directory *d, const struct record *user, json_t *array, struct buf *text)
{
	struct device device;

	for (size_t at = 0; device_next(user, &at, &device);) {
		(void)json_array_append_new(array, to_json(&device, directory_record_address(d, user)));
		put_text(text, &device);
	}
}

int command_device_list(struct command_ctx *ctx, const struct command_args *args)
{
	return command_list_users(ctx, args, put_user);
}
