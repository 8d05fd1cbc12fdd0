// A plugin whose client can't be created: the error says with which options it was to be.
#include <stdio.h>
#include <string.h>

#include "pjrt.h"

static char said[1000];

static void message(PJRT_Error_Message_Args *args) {
  args->message = said;
  args->message_size = strlen(said);
}

static void destroy(PJRT_Error_Destroy_Args *args) { (void)args; }

static PJRT_Error *initialize_plugin(PJRT_Plugin_Initialize_Args *args) {
  (void)args;
  return NULL;
}

static PJRT_Error *create(PJRT_Client_Create_Args *args) {
  char *at = said + sprintf(said, "%d options", (int)args->num_options);
  for (size_t i = 0; i < args->num_options; i++) {
    const PJRT_NamedValue *v = &args->create_options[i];
    at += sprintf(at, "; %.*s", (int)v->name_size, v->name);
    if (v->struct_size != sizeof(*v) || v->value_size != 1) at += sprintf(at, " of a wrong size");
    if (v->type == PJRT_NamedValue_kBool) at += sprintf(at, " %s", v->bool_value ? "true" : "false");
    if (v->type == PJRT_NamedValue_kFloat) at += sprintf(at, " %g", v->float_value);
    if (v->type == PJRT_NamedValue_kInt64List) at += sprintf(at, " [%d]", (int)v->int64_array_value[0]);
  }
  return (PJRT_Error *)said;
}

const PJRT_Api *GetPjrtApi(void) {
  static PJRT_Api api;
  api.pjrt_api_version.minor_version = 104;
  api.Error_Message = message;
  api.Error_Destroy = destroy;
  api.Plugin_Initialize = initialize_plugin;
  api.Client_Create = create;
  return &api;
}
