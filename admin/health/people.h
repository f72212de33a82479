/* admin/health/people.h - health checks of mail that nobody reads, and of settings that name a former user. */
#ifndef ADMIN_HEALTH_PEOPLE_H
#define ADMIN_HEALTH_PEOPLE_H

#include "admin/health/health.h"

/* Checks one record of the directory. */
void health_check_people(struct health *h, enum directory_table t, const struct record *r);

#endif
