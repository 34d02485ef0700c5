/* SPDX-License-Identifier: Apache-2.0 */
#include "net/tls/password.h"

#include <crypt.h>

bool password_crypt(struct str password, struct str setting, char *out, size_t out_size)
{
	AUTO_FREE struct crypt_data *data = xcalloc(1, sizeof(*data));
	bool done = str_find(password, '\0') < 0 &&
		    str_put(data->input, sizeof(data->input), password) &&
		    str_put(data->setting, sizeof(data->setting), setting) &&
		    crypt_rn(data->input, data->setting, data, sizeof(*data)) &&
		    str_put(out, out_size, str_of(data->output));
	explicit_bzero(data, sizeof(*data));
	return done;
}
